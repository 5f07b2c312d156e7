import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { plainEnvironment, run } from '../programs/processes';
import { ensureMc } from '../programs/storage/minio';
import type { RunningMinio } from '../programs/storage/minio';
import { ADMIN_KEYS } from '../programs/storage/s3Server';
import type { S3Keys } from '../programs/storage/s3Server';

export interface LockedBucket {
  bucket: string;
  /** The address of the page's location, with the server's endpoint. */
  address: string;
  keys: Record<'agent' | 'upload' | 'recovery', S3Keys>;
}

/** Creates the bucket and the keys of docs/ransomware.md, by running its `mc` commands as printed. Once for each server. */
export async function setUpLockedBucket({ endpoint }: RunningMinio): Promise<LockedBucket> {
  const page = await readFile(join(repositoryRoot, 'docs', 'ransomware.md'), 'utf8');
  const blocks = Array.from(page.matchAll(/^```sh\n([^]*?)^```$/gm), ([, block = '']) => block);
  const commands = blocks.filter((block) => /^mc /m.test(block));
  assert.ok(commands.length > 0);
  const keysOf = (id: string) => ({ id: `backup-${id}`, secret: randomBytes(16).toString('hex') });
  const keys = { agent: keysOf('agent'), upload: keysOf('upload'), recovery: keysOf('recovery') };
  const login = `${ADMIN_KEYS.id}:${ADMIN_KEYS.secret}`;
  const folder = await temporaryFolder('locked-bucket');
  try {
    await run('sh', ['-ec', commands.join('')], {
      cwd: folder.path,
      env: {
        ...plainEnvironment(),
        PATH: [dirname(await ensureMc()), process.env['PATH']].join(delimiter),
        MC_CONFIG_DIR: join(folder.path, 'mc'),
        MC_HOST_storage: endpoint.replace('//', `//${login}@`),
        AGENT_SECRET: keys.agent.secret,
        UPLOAD_SECRET: keys.upload.secret,
        RECOVERY_SECRET: keys.recovery.secret,
      },
    });
  } finally {
    await folder.remove();
  }
  const bucket = 'locked-backups';
  return { bucket, address: `s3://${bucket}/clusters?endpoint=${endpoint}`, keys };
}
