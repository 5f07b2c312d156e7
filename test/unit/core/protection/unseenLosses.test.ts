import assert from 'node:assert/strict';
import type { FoundInventory } from '../../../../src/core/model/inventory';
import { fixesOf } from '../../../../src/vscode/ui/fixes';
import { sampleEntry } from '../../../support/editor/entries';
import { SimulatedCluster } from './simulatedCluster';

const ID = 'volume/a/data';
const FULL = { files: 100, bytes: 1e6 };

/** Returns the advised restores after two backups that have found the same. The cluster must be at risk. */
function restoresAfter(found: Partial<FoundInventory>, first: Partial<FoundInventory> = {}) {
  const cluster = new SimulatedCluster();
  const good = cluster.store({ stored: { [ID]: FULL }, ...first });
  cluster.store(found);
  cluster.store(found);
  assert.equal(cluster.verdict.state, 'atRisk');
  assert.ok(cluster.keepsForLoss(good));
  return cluster.verdict.reasons
    .flatMap(({ fixes }) => fixes)
    .flatMap((fix) => (fix.type === 'restore' ? (fix.only ?? 'everything') : []));
}

describe('A restore is advised', () => {
  it('if the cluster was read, and has none of its data', () => {
    assert.deepEqual(restoresAfter({ nodes: [{ name: 'a' }] }), ['everything']);
  });

  it('for the missing files of a place, but for a database only as a whole', () => {
    const emptied = { stored: { [ID]: { files: 0, bytes: 0 } } };
    assert.deepEqual(restoresAfter(emptied), [`${ID}/`]);
    const databases = [{ id: ID, title: 'PostgreSQL', state: 'quiet' }];
    assert.deepEqual(restoresAfter(emptied, { databases }), [ID]);
  });
});

describe('The button of an advised restore', () => {
  it('selects only what is lost, and keeps what exists', () => {
    const fixes = [{ type: 'restore' as const, only: [`${ID}/`] }];
    const entry = sampleEntry('docker');
    const [button] = fixesOf(entry, { code: 'emptied', fixes });
    assert.deepEqual((button?.argument as { choices: unknown }).choices, {
      only: [{ kind: 'volume', name: 'a/data/' }],
      conflict: 'skip',
    });
  });
});

describe('No restore is advised for a place', () => {
  const cases: Record<string, Partial<FoundInventory>> = {
    'on a node that was not reached': { nodes: [{ name: 'a', isReached: false }] },
    'that was deselected in the cluster': { excluded: [ID] },
    'that was skipped': { lacking: [{ id: ID, cause: 'folderSkipped' }] },
    'whose data may be under another name': { stored: { 'volume/a/renamed': FULL } },
  };
  for (const [title, found] of Object.entries(cases))
    it(title, () => assert.deepEqual(restoresAfter(found), []));

  it('that was a share, and is no longer mounted', () => {
    const share = { stored: { [ID]: { ...FULL, sharedAs: ['volume/b/data'] } } };
    const empty = { files: 0, bytes: 0 };
    assert.deepEqual(restoresAfter({ stored: { [ID]: empty } }, share), []);
    const emptiedShare = { stored: { [ID]: { ...empty, sharedAs: ['volume/b/data'] } } };
    assert.deepEqual(restoresAfter(emptiedShare, share), [`${ID}/`]);
  });
});
