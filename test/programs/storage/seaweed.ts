import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureFromCondaForge } from '../condaForge';
import { freePorts } from '../ports';
import { ADMIN_KEYS, type RunningS3, startS3Server } from './s3Server';

const SERVICES = ['s3', 'master', 'volume', 'filer'];

export const ensureSeaweed = (): Promise<string> => ensureFromCondaForge('weed', 'seaweedfs=4');

/** Starts a SeaweedFS, which has versions and Object Lock. */
export async function startSeaweed(): Promise<RunningS3> {
  const weed = await ensureSeaweed();
  const ports = await freePorts(2 * SERVICES.length);
  return startS3Server(weed, ports[0] ?? 0, async (folder) => {
    const identities = join(folder, 'identities.json');
    const credentials = [{ accessKey: ADMIN_KEYS.id, secretKey: ADMIN_KEYS.secret }];
    const administrator = { name: ADMIN_KEYS.id, credentials, actions: ['Admin'] };
    await writeFile(identities, JSON.stringify({ identities: [administrator] }));
    return {
      args: [
        'server',
        '-s3',
        `-dir=${folder}`,
        `-s3.config=${identities}`,
        '-ip=127.0.0.1',
        '-s3.port.iceberg=0',
        '-master.telemetry=false',
        '-master.electionTimeout=200ms',
        // Each bucket takes a volume.
        '-master.volumeSizeLimitMB=64',
        '-volume.max=200',
        ...SERVICES.flatMap((service, at) => [
          `-${service}.port=${ports[2 * at]}`,
          `-${service}.port.grpc=${ports[2 * at + 1]}`,
        ]),
      ],
      env: { WEED_MASTER_VOLUME_GROWTH_COPY_1: '1' },
    };
  });
}
