import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { type CopyChecks, copyChecksSchema } from '../../core/schedule/copyVerificationDue';
import { readJsonRecord, jsonRecordText } from '../../host/fs/jsonRecord';
import { LAST_SCHEDULED_FILE, assertValidClusterName } from '../names';
import { saveRecord } from '../replaceFile';

/** Opens the file in a backup folder that records the verification of a cluster's copies at one location. */
export function openCopyChecks(backupFolder: string, cluster: string, to: string) {
  assertValidClusterName(cluster);
  const hash = createHash('sha256').update(to).digest('hex').slice(0, 16);
  // All releases ignore files whose names start like this.
  const path = join(backupFolder, cluster, `${LAST_SCHEDULED_FILE}.copies-${hash}`);
  return {
    /** A file that is missing or damaged counts as empty. */
    async read(): Promise<CopyChecks> {
      const action = 'Reading the verifications of copies';
      const checks = await readJsonRecord(path, copyChecksSchema, action);
      return checks ?? { listed: 0, copies: [], downloaded: {} };
    },

    /** Replaces the file atomically. The caller has the lock for verifying at this location. */
    async write(checks: CopyChecks): Promise<void> {
      await saveRecord(path, jsonRecordText(checks), 'Saving the verifications of copies');
    },
  };
}
