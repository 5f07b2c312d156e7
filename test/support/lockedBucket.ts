import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { delimiter, dirname, join } from 'node:path';
import { sectionOf } from '../integration/cli/support/docsCommands';
import { temporaryFolder } from '../programs/folders';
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

const BUCKET = 'locked-backups';

/** Creates the bucket and the keys of docs/ransomware.md, by running its commands as printed. Once for each server. */
export async function setUpLockedBucket(s3: RunningMinio): Promise<LockedBucket> {
  const keysOf = (id: string) => ({ id: `backup-${id}`, secret: randomBytes(16).toString('hex') });
  const keys = { agent: keysOf('agent'), upload: keysOf('upload'), recovery: keysOf('recovery') };
  await runSections(
    s3,
    ['Create the bucket', "The agent's key", 'Put-and-list key', 'Recovery key'],
    {
      AGENT_SECRET: keys.agent.secret,
      UPLOAD_SECRET: keys.upload.secret,
      RECOVERY_SECRET: keys.recovery.secret,
    },
  );
  return { bucket: BUCKET, address: `s3://${BUCKET}/clusters?endpoint=${s3.endpoint}`, keys };
}

/** Lets the agent's key set other locks than the default retention, which is 30 days in compliance mode. */
export function letAgentSetLocks(s3: RunningMinio): Promise<void> {
  return runSections(s3, ['Let the agent set locks']);
}

async function runSections(
  { endpoint }: RunningMinio,
  titles: string[],
  secrets: Record<string, string> = {},
): Promise<void> {
  const sections = await Promise.all(titles.map((title) => sectionOf('ransomware.md', title)));
  const blocks = Array.from(
    sections.join('').matchAll(/^```sh\n([^]*?)^```$/gm),
    ([, block]) => block,
  );
  assert.ok(blocks.length >= titles.length);
  const login = `${ADMIN_KEYS.id}:${ADMIN_KEYS.secret}`;
  const folder = await temporaryFolder('locked-bucket');
  try {
    await run('sh', ['-ec', blocks.join('').replaceAll('BUCKET', BUCKET)], {
      cwd: folder.path,
      env: {
        ...plainEnvironment(),
        ...secrets,
        PATH: [dirname(await ensureMc()), process.env['PATH']].join(delimiter),
        MC_CONFIG_DIR: join(folder.path, 'mc'),
        MC_HOST_storage: endpoint.replace('//', `//${login}@`),
      },
    });
  } finally {
    await folder.remove();
  }
}
