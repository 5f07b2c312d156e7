import assert from 'node:assert/strict';
import {
  askedValueOf,
  hasOtherOwner,
  hasPath,
  hasTargetNode,
  isLiveLoad,
  isOnShare,
  isRenamable,
  isSingleDatabase,
  isUndoChange,
  renamesGroup,
  revertedByOf,
  stoppedNames,
  stopsOf,
} from '../../../../src/core/model/changeGuards';
import type {
  EngineDumpChange,
  EngineObjectChange,
  EnginePlaceChange,
  ResourceChange,
  LiveLoadChange,
  ObjectChange,
  UndoChange,
} from '../../../../src/core/model/changeTypes';
import type { PlannedChange } from '../../../../src/core/model/plan';

const updateOf = <Kind extends string>(kind: Kind, name: string) =>
  ({ id: `${kind}/${name}`, kind, name, action: 'update', chosen: true }) as const;

const key: ObjectChange = updateOf('kv', 'app/port');
const secret: EngineObjectChange = {
  ...updateOf('secret', 'key'),
  renamable: true,
  asks: { title: 'Value', given: false },
};
const share: EnginePlaceChange = {
  ...updateOf('volume', 'n1/data'),
  owner: 'share',
  stops: ['web'],
  stopsContainers: ['n2/cron'],
};
const movedFolder: EnginePlaceChange = {
  ...updateOf('folder', 'n1/srv'),
  owner: 'unknown',
  targetNode: 'n3',
};
const dump: EngineDumpChange = updateOf('dump', 'db/postgres');
const database: EngineDumpChange = { ...updateOf('dump', 'db/postgres/shop'), renamable: true };
const table: LiveLoadChange = {
  ...updateOf('dump', 'db/postgres/shop/public.orders'),
  shortName: 'orders',
  renamable: true,
  rows: { saved: 2, now: 0 },
};
const relatedTable: LiveLoadChange = { ...table, renamable: false };
const namespace: ResourceChange = {
  ...updateOf('Namespace', 'shop'),
  path: 'cluster/namespaces/shop',
  renamable: true,
  renamesGroup: true,
  revertedBy: 'undo',
};
const undone: UndoChange = {
  ...updateOf('kv', 'app/port'),
  path: 'kv/app/port',
  change: 'changed',
};

const CHANGES = {
  key,
  secret,
  share,
  movedFolder,
  dump,
  database,
  table,
  relatedTable,
  namespace,
  undone,
};

function namesMatching(guard: (change: PlannedChange) => boolean): string[] {
  return Object.entries(CHANGES).flatMap(([name, change]) => (guard(change) ? name : []));
}

describe('The kinds of a planned change', () => {
  it('are told apart by their members', () => {
    assert.deepEqual(namesMatching(isUndoChange), ['undone']);
    assert.deepEqual(namesMatching(isLiveLoad), ['table', 'relatedTable']);
    assert.deepEqual(namesMatching(isSingleDatabase), ['database']);
    assert.deepEqual(namesMatching(hasPath), ['namespace', 'undone']);
    assert.deepEqual(namesMatching(hasTargetNode), ['movedFolder']);
    assert.deepEqual(namesMatching(hasOtherOwner), ['share', 'movedFolder']);
    assert.deepEqual(namesMatching(isOnShare), ['share']);
    assert.deepEqual(namesMatching(isRenamable), ['secret', 'database', 'table', 'namespace']);
    assert.deepEqual(namesMatching(renamesGroup), ['namespace']);
  });

  it('give the members that several kinds have, and add none', () => {
    assert.deepEqual(stopsOf(share), { stops: ['web'], stopsContainers: ['n2/cron'] });
    assert.deepEqual(stopsOf(key), {});
    assert.deepEqual([share, key].map(stoppedNames), [['web', 'n2/cron'], []]);
    assert.deepEqual([secret, key].map(askedValueOf), [
      { title: 'Value', given: false },
      undefined,
    ]);
    assert.deepEqual([namespace, key].map(revertedByOf), ['undo', undefined]);
  });
});
