import assert from 'node:assert/strict';
import type { BackupFile, Manifest } from '../../../../../src/core/model/model';
import type { BackupFolder } from '../../../../../src/core/ports';
import type { MovedPlace, RunTimes } from '../../../../../src/core/ports/folderRecords';
import type { Content } from './memoryAdapter';
import type { Call } from './memoryCluster';
import { mockRecords } from '../../../../support/mockRecords';

export type MemoryBackup = BackupFile & Content;

/** A backup folder. */
export class MemoryFolder {
  readonly backups = new Map<string, MemoryBackup>();
  readonly moves: MovedPlace[] = [];
  private times: RunTimes | undefined;

  get newestFirst(): MemoryBackup[] {
    const timeOf = ({ manifest }: MemoryBackup) => Date.parse(manifest.created);
    return [...this.backups.values()].reverse().sort((a, b) => timeOf(b) - timeOf(a));
  }

  get(id: string): MemoryBackup {
    return this.backups.get(id) ?? assert.fail(`The backup ${id} is gone.`);
  }

  /** Returns the port of a new process. @param host its name is part of the IDs in inventories */
  port(call: Call, host: string): BackupFolder {
    const port: Partial<BackupFolder> = {
      list: () => call('backups.list', () => this.newestFirst),
      update: (id, change: (manifest: Manifest) => Manifest) =>
        call('backups.update', () => {
          const stored = this.get(id);
          stored.manifest = change(stored.manifest);
          return stored;
        }),
      records: mockRecords({
        runTimes: {
          read: () => Promise.resolve(this.times),
          write: (_, times) => Promise.resolve(void (this.times = times)),
        },
        movedPlaces: {
          read: () => Promise.resolve(this.moves),
          add: (_, moves) => {
            for (const { to, at } of moves) {
              const id = to.replace('/', `/${host}/`);
              this.moves.push({ from: id, to: id, at });
            }
            return Promise.resolve();
          },
        },
      }),
    };
    return port as BackupFolder;
  }
}
