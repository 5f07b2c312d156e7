import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { isDebian } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, ensureCachedFolder, repositoryRoot, temporaryFolder } from '../folders';
import { type Log, noLog } from '../log';
import { MissingPart } from '../missingPart';
import { freePort } from '../ports';
import { plainEnvironment, startProcess } from '../processes';
import { waitFor } from '../wait';

/** A local OpenStack Swift with its S3 API. */
export interface RunningS3 {
  readonly endpoint: string;
  /** The only bucket. */
  readonly bucket: string;
  /** Valid credentials, and settings that stop a client from looking for others. */
  readonly env: Readonly<Record<string, string>>;
  readonly stop: () => Promise<void>;
}

/** Includes the matching Python, and the libraries that a minimal machine lacks. */
const packages = [
  'python3.11-minimal',
  'libpython3.11-minimal',
  'libpython3.11-stdlib',
  'python3-swift',
  'python3-certifi',
  'python3-cffi-backend',
  'python3-charset-normalizer',
  'python3-chardet',
  'python3-cryptography',
  'python3-dnspython',
  'python3-eventlet',
  'python3-greenlet',
  'python3-idna',
  'python3-lxml',
  'python3-netifaces',
  'python3-paste',
  'python3-pastedeploy',
  'python3-pkg-resources',
  'python3-pyeclib',
  'python3-requests',
  'python3-six',
  'python3-urllib3',
  'python3-xattr',
  'liberasurecode1',
  'libexpat1',
  'libffi8',
  'libicu72',
  'libsqlite3-0',
  'libssl3',
  'libxml2',
  'libxslt1.1',
];

let cachedRoot: Promise<string> | undefined;

/** Returns the root folder of the unpacked packages. */
function ensureSwift(log: Log): Promise<string> {
  cachedRoot ??= downloadSwift(log);
  cachedRoot.catch(() => (cachedRoot = undefined));
  return cachedRoot;
}

async function downloadSwift(log: Log): Promise<string> {
  if (!(await isDebian())) {
    throw new MissingPart('an S3 server', 'OpenStack Swift is fetched from Debian packages only.');
  }
  try {
    const folder = await ensureCachedFolder(join(cacheFolder(), 'swift'), async (draft) => {
      log("Fetching Debian's OpenStack Swift");
      await unpackFromSuite('bookworm', packages, draft);
      for (const name of await readdir(draft)) {
        if (name !== 'root') await rm(join(draft, name), { recursive: true });
      }
    });
    return join(folder, 'root');
  } catch (error) {
    throw new MissingPart('an S3 server', `Debian's Swift could not be had: ${String(error)}`);
  }
}

/** Starts an S3 server with an empty bucket on a free port of 127.0.0.1. */
export async function startS3(bucket = 'backups', log: Log = noLog): Promise<RunningS3> {
  const root = await ensureSwift(log);
  const [libraries = ''] = (await readdir(join(root, 'usr/lib'))).filter((name) =>
    name.endsWith('-linux-gnu'),
  );
  const folder = await temporaryFolder('s3');
  const port = await freePort();
  const endpoint = `http://127.0.0.1:${port}`;
  const keys = { id: 'test:tester', secret: 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY' };
  const script = join(repositoryRoot, 'test/programs/storage/s3Server.py');
  let isReady = false;
  const server = startProcess(
    join(root, 'usr/bin/python3.11'),
    [script, folder.path, String(port)],
    {
      env: {
        ...plainEnvironment(),
        S3_KEY_ID: keys.id,
        S3_SECRET: keys.secret,
        PYTHONHOME: join(root, 'usr'),
        LD_LIBRARY_PATH: join(root, 'usr/lib', libraries),
      },
      onLine: (line) => (isReady ||= line === 'ready'),
    },
  );
  const stop = async (): Promise<void> => {
    await server.stop('SIGKILL');
    await folder.remove();
  };
  try {
    await waitFor('the S3 server', () => isReady || undefined, {
      timeoutMs: 120_000,
      giveUp: () => (server.ended() ? `it ended:\n${server.output()}` : undefined),
    });
    const credentials = { accessKeyId: keys.id, secretAccessKey: keys.secret };
    const client = new S3Client({
      endpoint,
      credentials,
      forcePathStyle: true,
      region: 'us-east-1',
    });
    await client.send(new CreateBucketCommand({ Bucket: bucket }));
    client.destroy();
  } catch (error) {
    await stop();
    throw error;
  }
  const none = join(folder.path, 'none');
  return {
    endpoint,
    bucket,
    env: {
      AWS_ACCESS_KEY_ID: keys.id,
      AWS_SECRET_ACCESS_KEY: keys.secret,
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_CONFIG_FILE: none,
      AWS_SHARED_CREDENTIALS_FILE: none,
    },
    stop,
  };
}
