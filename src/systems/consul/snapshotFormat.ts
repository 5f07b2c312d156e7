import type { SnapshotFormat } from '../../core/ports';
import { BackupChecker, BackupWalker } from './contents/anyBackup';
import { describeSnapshot } from './sheet';
import type { RecordChecker } from './snapshot/checker';
import { KeyStats } from './snapshot/keyStats';
import { isStateBin, StateBinChecker } from './snapshot/stateBin';

/** The format of `consul snapshot save`, Enterprise included, and of the safety backups of single objects. */
export const consulFormat: SnapshotFormat<RecordChecker> = {
  id: 'consul',
  title: 'Consul snapshot',
  keyed: true,
  checker(inspect) {
    if (inspect === undefined || !isStateBin(inspect)) {
      return new BackupChecker(inspect?.keys && new KeyStats(inspect.keys));
    }
    // The page of a bare state.bin always groups the keys, because it can't be browsed.
    const keys = inspect.forPage ? { depth: 2, filter: '' } : inspect.keys;
    return new StateBinChecker(inspect.path, keys && new KeyStats(keys));
  },
  walker: (visitor) => new BackupWalker(visitor),
  describe: describeSnapshot,
};
