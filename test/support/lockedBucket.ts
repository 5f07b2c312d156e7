import { randomBytes } from 'node:crypto';
import { delimiter, dirname, join } from 'node:path';
import { temporaryFolder } from '../programs/folders';
import { plainEnvironment, run } from '../programs/processes';
import { ensureMc, type RunningMinio } from '../programs/storage/minio';
import { ADMIN_KEYS, type S3Keys } from '../programs/storage/s3Server';
import { printedSection } from './printedCommands';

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
  await runBlocks(
    s3,
    [
      printedSection('docs/ransomware.md', 'Create the bucket'),
      printedSection('docs/ransomware.md', "The agent's key"),
      printedSection('docs/ransomware.md', 'Put-and-list key'),
      printedSection('docs/ransomware.md', 'Recovery key'),
    ],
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
  return runBlocks(s3, [printedSection('docs/ransomware.md', 'Let the agent set locks')]);
}

async function runBlocks(
  { endpoint }: RunningMinio,
  blocks: string[],
  secrets: Record<string, string> = {},
): Promise<void> {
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
