import type { SnapshotFormat } from '../../../core/ports';
import { VaultChecker } from './checker';
import { EntryList } from './entryList';
import { describeSnapshot } from './sheet';
import { storedEntry } from './storedEntry';

/** It has no walker, because all values are encrypted. */
export const vaultFormat: SnapshotFormat<VaultChecker> = {
  id: 'vault',
  title: 'Vault snapshot',
  checker: (inspect) => new VaultChecker(inspect && new EntryList()),
  entryChecker: (onEntry) =>
    new VaultChecker(undefined, (...entry) => onEntry(storedEntry(...entry))),
  describe: describeSnapshot,
};
