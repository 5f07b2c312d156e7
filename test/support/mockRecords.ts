import type { FolderRecords } from '../../src/core/ports';

const done = () => Promise.resolve();
const absent = () => Promise.resolve(undefined);
const empty = () => Promise.resolve([]);

/** The records of a new backup folder. What is written to them is not kept. */
export function mockRecords(own: Partial<FolderRecords> = {}): FolderRecords {
  const machine = { name: 'tester@mock', id: '00000000' };
  return {
    knownIds: { vanished: empty, expect: done, acknowledge: done, acknowledged: empty },
    configuration: { read: absent },
    takeover: { read: absent },
    lineage: { read: () => Promise.resolve({ machine, folderIds: [], continues: [] }) },
    renames: { read: empty },
    movedPlaces: { read: empty, add: done },
    otherCluster: { read: () => Promise.resolve({}), write: done },
    plainCopies: { mark: done },
    undelivered: { read: empty, write: done },
    lastScheduled: { read: absent, write: done },
    runTimes: { read: absent, write: done },
    platformBackups: { read: empty, write: done },
    restores: { read: empty, write: done, readDetails: absent, writeDetails: done },
    index: { read: absent, write: done, remove: done },
    ...own,
  };
}
