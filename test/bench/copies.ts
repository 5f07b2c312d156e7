import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureDebianPackage } from '../programs/debian';
import { startMinio } from '../programs/storage/minio';
import { openCopies } from '../../src/backupFolder/copies/openCopies';
import { type BenchRow, measure, memory, runMeasuredTask, sideBySide } from './measure';

const MEGABYTES = 1024;
const TURNS = 1;

/** Compares uploading 1 GB to an S3 server with `rclone copyto`. */
export async function bench(): Promise<BenchRow[]> {
  const folder = mkdtempSync(join(tmpdir(), 'cluster-backup-bench-'));
  await ensureDebianPackage('rclone', 'rclone', () => undefined);
  const s3 = await startMinio();
  try {
    const file = join(folder, 'backup.snap');
    const hash = createHash('sha256');
    writeFileSync(file, '');
    for (let at = 0; at < MEGABYTES; at += 16) {
      const chunk = randomBytes(16 << 20);
      hash.update(chunk);
      appendFileSync(file, chunk);
    }
    const { AWS_CA_BUNDLE: _, ...env } = process.env;
    process.env = { ...env, ...s3.env, RCLONE_CONFIG: join(folder, 'none') };
    const checksum = hash.digest('hex');
    const best = await sideBySide(
      () => measure(__filename, 'rclone', s3.endpoint, s3.bucket, file, checksum),
      () => measure(__filename, 'ours', s3.endpoint, s3.bucket, file, checksum),
      TURNS,
    );
    return [
      {
        what: 'Copy 1 GB into a bucket',
        floor: 'rclone copyto',
        floorValue: best.floor.ms,
        ours: best.ours.ms,
        unit: 'ms',
      },
      memory('Memory to copy it', best.ours),
    ];
  } finally {
    await s3.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

void runMeasuredTask({
  rclone: (endpoint = '', bucket = '', file = '') => {
    const remote = `:s3,env_auth=true,provider=Other,endpoint="${endpoint}":${bucket}/theirs.snap`;
    execFileSync('rclone', ['copyto', '--ignore-times', file, remote], { stdio: 'inherit' });
    return Promise.resolve();
  },
  ours: async (endpoint = '', bucket = '', path = '', sha256 = '') => {
    const store = await openCopies(`s3://${bucket}?endpoint=${endpoint}`);
    const { signal } = new AbortController();
    const file = { path, bytes: MEGABYTES << 20, sha256 };
    await store.put('ours.snap', file, { signal, progress: () => undefined });
    store.close();
  },
});
