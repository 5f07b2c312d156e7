import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureFromCondaForge } from '../condaForge';
import { freePort } from '../ports';
import { plainEnvironment, run } from '../processes';
import { ADMIN_KEYS, type RunningS3, type S3Keys, startS3Server } from './s3Server';

export interface RunningMinio extends RunningS3 {
  /** Runs MinIO's client as the administrator. The server's alias is `minio`: `mc('mb', 'minio/more')`. */
  readonly mc: (...args: string[]) => Promise<string>;
  /** Creates keys that have only this policy. */
  readonly addKeys: (policy: object) => Promise<S3Keys>;
}

/** The name of the server's key for SSE-KMS. */
export const MINIO_KMS_KEY = 'one';

export const ensureMinio = (): Promise<string> =>
  ensureFromCondaForge('minio', 'minio-server=2025');
export const ensureMc = (): Promise<string> => ensureFromCondaForge('mc', 'minio-client=2025');

/** Starts a MinIO, which has versions, Object Lock, quotas, policies and SSE-KMS. */
export async function startMinio(): Promise<RunningMinio> {
  const [minio, client, port] = await Promise.all([ensureMinio(), ensureMc(), freePort()]);
  const server = await startS3Server(minio, port, (folder) =>
    Promise.resolve({
      args: ['server', '--quiet', '--address', `127.0.0.1:${port}`, join(folder, 'data')],
      env: {
        MINIO_ROOT_USER: ADMIN_KEYS.id,
        MINIO_ROOT_PASSWORD: ADMIN_KEYS.secret,
        MINIO_KMS_SECRET_KEY: `${MINIO_KMS_KEY}:${randomBytes(32).toString('base64')}`,
        MINIO_UPDATE: 'off',
        MINIO_BROWSER: 'off',
      },
    }),
  );
  const env = {
    ...plainEnvironment(),
    MC_CONFIG_DIR: join(server.folder, 'mc'),
    MC_HOST_minio: server.endpoint.replace('//', `//${ADMIN_KEYS.id}:${ADMIN_KEYS.secret}@`),
  };
  const mc = (...args: string[]) => run(client, ['--quiet', ...args], { env });
  const addKeys = async (policy: object): Promise<S3Keys> => {
    const id = randomBytes(8).toString('hex');
    const secret = randomBytes(16).toString('hex');
    const file = join(server.folder, `${id}.json`);
    await writeFile(file, JSON.stringify(policy));
    await mc('admin', 'policy', 'create', 'minio', id, file);
    await mc('admin', 'user', 'add', 'minio', id, secret);
    await mc('admin', 'policy', 'attach', 'minio', id, '--user', id);
    return { id, secret };
  };
  return { ...server, mc, addKeys };
}

/** Returns a policy for `addKeys`. */
export function allowAllBut(denied: readonly string[]): object {
  const Resource = ['arn:aws:s3:::*'];
  return {
    Version: '2012-10-17',
    Statement: [
      { Effect: 'Allow', Action: ['s3:*'], Resource },
      { Effect: 'Deny', Action: denied, Resource },
    ],
  };
}
