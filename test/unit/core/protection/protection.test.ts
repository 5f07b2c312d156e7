import assert from 'node:assert/strict';
import { backupsOf } from '../../../../src/core/backups/backup';
import type { Amount, SelectionRule } from '../../../../src/core/model/inventory';
import { planRemoval } from '../../../../src/core/operations/prune/deleteBackup';
import { nextInventory } from '../../../../src/core/protection/nextInventory';
import { protectionOf, reasonsOf } from '../../../../src/core/protection/protection';
import { widerFields } from '../../../../src/core/protection/selection';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import { verdictReport } from '../../../../src/core/verdict/verdictReport';
import { listOf } from '../../../support/backupList';
import { sampleBackup } from '../../../support/editor/entries';
import { copied, damaged, made, NOW } from '../backups/files';
import { SimulatedCluster } from './simulatedCluster';
import { dependsOnCopies } from '../../../../src/core/backups/backupList';
import { newestRestorable } from '../../../../src/core/backups/restorable';

const ID = 'folder/a/photos';
const filesOf = (...sizes: number[]) => new Map(sizes.map((size, at) => [String(at), size]));
const PHOTOS = filesOf(1e6, 1e6);

describe('A place that loses its contents', () => {
  let cluster: SimulatedCluster;
  const backUpWith = (...sizes: number[]) => {
    cluster.places.set(ID, { files: filesOf(...sizes), hasDisk: false });
    cluster.backUp();
  };

  beforeEach(() => {
    cluster = new SimulatedCluster();
    cluster.places.set(ID, { files: PHOTOS, hasDisk: false });
    cluster.backUp();
  });

  it('is named with the backup that has them, and with the command that ends the reason', () => {
    const good = cluster.backups[0]?.manifest.id ?? '';
    backUpWith();
    const [reason] = cluster.verdict.reasons;
    assert.match(reason?.text ?? '', new RegExp(`${ID} \\(had 2 files, 2.* MB\\).*${good}`));
    assert.match(
      reason?.next ?? '',
      /"cluster-backup repair prod --acknowledge folder\/a\/photos"/,
    );
    assert.match(cluster.prune().join(), /the last with the contents of folder\/a\/photos/);
  });

  it('can be restored from that backup by a fix', () => {
    const id = cluster.backups[0]?.manifest.id;
    backUpWith();
    assert.deepEqual(cluster.verdict.reasons[0]?.fixes.at(-1), {
      type: 'restore',
      id,
      only: [`${ID}/`],
    });
  });

  it('stays emptied while new data grows, even beyond the old size', () => {
    for (let size = 0; size < 3e6; size += 1e5) backUpWith(size);
    cluster.prune();
    assert.deepEqual(cluster.codes, ['emptied']);
    assert.ok(cluster.keeps(ID, PHOTOS));
  });

  it('is not reported if it shrinks slowly, whichever backups are pruned', () => {
    for (let size = 2e6; size > 10; size /= 2) {
      backUpWith(size);
      cluster.prune();
    }
    assert.deepEqual(cluster.codes, []);
  });

  it('is reported again after an acknowledgement, unless that was permanent', () => {
    const emptyAgain = () => {
      backUpWith(1e6);
      backUpWith();
      return cluster.codes;
    };
    backUpWith();
    cluster.acknowledge(ID);
    assert.deepEqual([cluster.codes, emptyAgain()], [[], ['emptied']]);
    cluster.acknowledge(ID, 'always');
    assert.deepEqual(emptyAgain(), []);
    cluster.acknowledge(ID, 'undo');
    assert.deepEqual(emptyAgain(), ['emptied']);
  });

  it('is still reported after a backup that left out all data', () => {
    backUpWith();
    const scope = { parts: ['definitions'] };
    const earlier = cluster.backups.map(({ manifest }) => manifest);
    const inventory = nextInventory({ stored: {}, isExcluded: () => false }, earlier, { scope });
    cluster.backups.unshift(made(0, { scope, inventory }));
    assert.deepEqual(cluster.codes, ['emptied']);
  });

  it('keeps an earlier backup if the last one with the contents is damaged', () => {
    backUpWith(1e6);
    cluster.backups = cluster.backups.map((one, at) => (at === 0 ? damaged(one) : one));
    for (let day = 0; day < 100; day++) backUpWith();
    cluster.prune();
    assert.ok(cluster.keeps(ID, PHOTOS));
  });

  it('is not green, and not replaced by an empty backup, if the cluster has lost all data', () => {
    const good = cluster.verdict.backup?.id;
    cluster.places.clear();
    cluster.backUp();
    cluster.backUp();
    assert.deepEqual([cluster.codes, cluster.verdict.backup?.id], [['emptied'], good]);
    cluster.acknowledge(ID);
    assert.deepEqual(cluster.codes, []);
  });

  it('gives a warning before its last backup is deleted by hand', () => {
    cluster.places.set('volume/a/other', { files: PHOTOS, hasDisk: false });
    cluster.places.delete(ID);
    cluster.backUp();
    const all = backupsOf(cluster.backups);
    const [plan] = planRemoval(all.slice(1), all, {}, NOW);
    assert.deepEqual(
      plan?.items.map(({ code }) => code),
      ['vault.lastOfPlace'],
    );
  });
});

describe('A place that was created again', () => {
  const isLost = (files: number, instance: string, written = 'volume/a/other') => {
    const inventory = { stored: { [ID]: { files: 30, bytes: 30_000, instance: 'first' } } };
    const stored = { [ID]: { files, bytes: files * 1000, instance } };
    const { manifest } = made(1, { inventory, restored: NOW.toISOString() });
    const moves = [{ from: written, to: written, at: NOW.toISOString() }];
    return (
      nextInventory({ stored, isExcluded: () => false }, [manifest], { moves }).lost !== undefined
    );
  };

  it('has lost its contents, unless a restore of this place has put them back', () => {
    assert.deepEqual([isLost(40, 'second'), isLost(20, 'second', ID)], [true, true]);
    assert.deepEqual(
      [isLost(40, 'second', ID), isLost(30, 'second'), isLost(20, 'first')],
      [false, false, false],
    );
  });
});

describe('The backup of a new machine that is still empty', () => {
  it('does not come before the copy of the lost machine', () => {
    const good = made(2, { inventory: { stored: { [ID]: { files: 1, bytes: 1 } } } });
    const inventory = nextInventory({ stored: {}, isExcluded: () => false }, [good.manifest]);
    const empty = made(1, { inventory });
    assert.ok(dependsOnCopies(listOf(backupsOf([empty])), {}, NOW));
    assert.equal(newestRestorable(backupsOf([empty, copied(good)]), {}, NOW)?.id, good.manifest.id);
  });

  it('advises a backup instead of a second restore, until that shows the loss again', () => {
    const adviceAfter = (restored: Date) => {
      const stored = { [ID]: { files: 1, bytes: 1 } };
      const good = made(2, { inventory: { stored }, restored: restored.toISOString() });
      const inventory = nextInventory({ stored: {}, isExcluded: () => false }, [good.manifest]);
      const list = listOf(backupsOf([good, made(1, { inventory })]));
      return verdictOf(list, { name: 'prod', key: 'prod' }, NOW).reasons[0]?.next ?? '';
    };
    assert.match(adviceAfter(NOW), /^To see whether .*"cluster-backup backup prod"/);
    assert.match(adviceAfter(new Date(0)), /^Restore it with/);
  });

  it('does not say that no backup is left while a location is not readable', () => {
    const good = made(2, { inventory: { stored: { [ID]: { files: 1, bytes: 1 } } } });
    const inventory = nextInventory({ stored: {}, isExcluded: () => false }, [good.manifest]);
    const list = listOf(backupsOf([made(1, { inventory })]));
    const textOf = () => verdictOf(list, { name: 'prod', key: 'prod' }, NOW).reasons[0]?.text ?? '';
    assert.match(textOf(), /No backup with the earlier contents is left/);
    const error = { code: 'copies.denied', category: 'failed', message: '', next: '' } as const;
    list.unknown.push({ what: 'location', where: 's3://bucket', error });
    assert.match(textOf(), /not known whether a backup with the earlier contents/);
  });
});

describe('A place that a restore has written to another node', () => {
  const to = 'folder/b/photos';
  const full = { files: 30, bytes: 30_000 };
  const { manifest } = made(1, { inventory: { stored: { [ID]: { ...full, mount: '/data' } } } });
  const lostWith = (amount?: Amount, at = NOW.toISOString()) => {
    const stored = amount ? { [to]: { ...amount, mount: '/' } } : {};
    const moves = [{ from: ID, to, at }];
    const { lost = [] } = nextInventory({ stored, isExcluded: () => false }, [manifest], { moves });
    return lost.map(({ id, cause }) => `${id} ${cause}`).join();
  };

  it('is lost only if its contents are not there, or the restore was before its backup', () => {
    assert.equal(lostWith(full), '');
    assert.equal(lostWith({ files: 1, bytes: 2 }), `${ID} emptied`);
    assert.equal(lostWith(), `${ID} allGone`);
    assert.equal(lostWith(full, '2020-01-01T00:00:00Z'), `${ID} allGone`);
  });
});

describe('A place that still has files', () => {
  const causeOf = (was: Amount, now?: Amount) => {
    const other = { 'volume/a/other': { files: 1, bytes: 1 } };
    const { manifest } = made(1, { inventory: { stored: { ...other, [ID]: was } } });
    const stored = { ...other, ...(now && { [ID]: now }) };
    return nextInventory({ stored, isExcluded: () => false }, [manifest]).lost?.[0]?.cause;
  };
  const full = { files: 120, bytes: 1200 };

  it('is emptied if it has lost most of them, or is left with a marker', () => {
    assert.equal(causeOf(full, { files: 20, bytes: 200 }), 'emptied');
    assert.equal(causeOf(full, { files: 20, bytes: 1000 }), undefined);
    assert.equal(causeOf({ files: 3, bytes: 60_000 }, { files: 1, bytes: 2 }), 'emptied');
  });

  it('is unmounted if a disk inside it is missing, but not if that is unknown', () => {
    const was = { ...full, inner: ['/photos/raw'] };
    assert.deepEqual(
      [causeOf(was, { ...full, inner: [] }), causeOf(was, full)],
      ['unmounted', undefined],
    );
  });

  it('is unmounted if it vanishes with its disk', () => {
    assert.deepEqual(
      [causeOf({ ...full, mount: '/mnt' }), causeOf({ ...full, mount: '/' })],
      ['unmounted', 'gone'],
    );
  });
});

describe('The first inventory after an upgrade', () => {
  it('misses an empty folder that the older backup lists', () => {
    const { manifest } = made(24, { folders: [{ node: 'a', path: '/photos' }] });
    const found = { stored: { [ID]: { files: 0, bytes: 0 } }, isExcluded: () => false };
    const { lost = [] } = nextInventory(found, [manifest]);
    assert.deepEqual(
      lost.map(({ id, at }) => [id, at]),
      [[ID, manifest.created]],
    );
  });
});

describe('The list of what is protected', () => {
  const judge = (more: Parameters<typeof made>[1]) =>
    verdictOf(listOf(backupsOf([made(1, more)])), { name: 'prod', key: '' }, NOW);

  it('has one entry for a cluster type without places', () => {
    assert.deepEqual(verdictReport(judge({}), NOW).protection, {
      protected: 1,
      leftOut: 0,
      unprotected: 0,
    });
  });

  it('gives the verdict its reasons, each once', () => {
    const lacking = ['node/b', 'volume/b/data'].map((id) => ({ id, cause: 'notReached' }));
    const { protection = [], reasons } = judge({
      incomplete: ['volume/a/db'],
      inventory: { stored: { [ID]: { files: 1, bytes: 1 } }, excluded: ['volume/a/tmp'], lacking },
    });
    assert.deepEqual(
      protection.map(({ id, state }) => `${id} ${state}`),
      [
        'volume/a/db unprotected',
        'node/b unprotected',
        'volume/b/data unprotected',
        'cluster protected',
        `${ID} protected`,
        'volume/a/tmp leftOut',
      ],
    );
    assert.deepEqual(
      reasons.map(({ code }) => code),
      ['incomplete', 'notReached'],
    );
  });

  it('says why a node is missing, and what to do', () => {
    const nodeProblems = ['Run "docker node rm b".'];
    const inventory = nextInventory(
      { stored: { [ID]: { files: 1, bytes: 1 } }, nodeProblems, isExcluded: () => false },
      [],
    );
    const { reasons } = judge({ incomplete: ['node/b'], inventory });
    assert.match(reasons[0]?.next ?? '', /docker node rm b/);
  });

  it('is not green for a cause that only a newer version knows', () => {
    const lacking = [{ id: ID, cause: 'constructor' }];
    assert.equal(judge({ inventory: { stored: {}, lacking } }).state, 'atRisk');
  });
});

describe('A selection', () => {
  const exclude = (...patterns: string[]) => [{ field: 'f', patterns }];
  const include = (...patterns: string[]) => [{ field: 'f', patterns, isInclude: true }];
  const cases: [SelectionRule[], SelectionRule[], boolean][] = [
    [exclude('a', 'b'), exclude('a'), true],
    [exclude('a'), [], true],
    [exclude('a'), exclude('a', '!a/b'), true],
    [exclude('tmp1'), exclude('tmp*', 'b'), false],
    [exclude('typo'), [], false],
    [include('a'), include('a', 'b'), true],
    [include('a'), [], true],
    [include('team-*'), include('team-a'), false],
    [[], exclude('a'), false],
  ];

  it('is wider only if it asks for something that the backup left out', () => {
    const lacking = [{ id: 'f/typo', cause: 'unusedExclusion' }];
    for (const [selection, now, isWider] of cases) {
      const wider = widerFields({ stored: {}, selection, lacking }, now);
      assert.deepEqual(wider, isWider ? ['f'] : [], JSON.stringify([selection, now]));
    }
  });
});

describe('An acknowledged exclusion that matched nothing', () => {
  const unused = { id: 'excludeVolumes/reports', cause: 'unusedExclusion' };
  const rules = [{ field: 'excludeVolumes', patterns: ['reports'] }];
  const isListed = (lacking: (typeof unused)[], now: SelectionRule[]) => {
    const inventory = { stored: {}, lacking, acknowledged: [unused] };
    const backup = sampleBackup({ inventory });
    const cluster = { name: 'prod', selection: { rules: now } };
    return protectionOf([backup], cluster, { backup, backUp: [] }).some(
      ({ id }) => id === unused.id,
    );
  };

  it('is listed only while it is configured, and still matches nothing', () => {
    assert.deepEqual(
      [isListed([unused], rules), isListed([unused], []), isListed([], rules)],
      [true, false, false],
    );
  });
});

describe('A volume whose exclusion was removed', () => {
  it('is one reason, which names it', () => {
    const selection = [{ field: 'excludeVolumes', patterns: ['reports'] }];
    const backups = backupsOf([made(1, { inventory: { stored: {}, selection } })]);
    const cluster = { name: 'prod', selection: { rules: [] }, existing: ['volume/a/reports'] };
    const reasons = backups.flatMap((backup) =>
      reasonsOf(protectionOf(backups, cluster, { backup, backUp: [] })),
    );
    assert.deepEqual(
      reasons.map(({ text }) => text),
      [
        'Since the backup, you have changed "excludeVolumes" to include more data. Not backed up yet: volume/a/reports.',
      ],
    );
  });
});
