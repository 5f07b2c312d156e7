import assert from 'node:assert/strict';
import { firstSeed } from '../../../../../support/seed';
import { playSequence } from '../../../../../support/sequences/play';
import { sequenceOf } from '../../../../../support/sequences/steps';
import { MemoryWorld } from '../../../../../unit/core/operations/replace/memoryWorld';

const SEQUENCES = 6000;

const SITUATIONS = [
  ...['kill', 'cancel', 'error', 'fullDisk'].map((fault) => `${fault} leaves a mix`),
  ...['start', 'remove', 'removeWithPlaces', 'restartEngine'].map((step) => `${step} on a mix`),
  ...['backup', 'restore', 'replace', 'resume', 'finish', 'goBack', 'prune'].map(
    (step) => `${step} on a mix`,
  ),
  'refused on a full disk',
  'restored on a full disk',
  'held on whole data',
  'restore with an outdated record',
  'pruned while half restored',
  'finishing keeps a share',
  'renamed a running host',
  'backup with a wrong clock',
  'pruning waits',
  'replaced writes made during the restore',
  ...['backup', 'restore', 'acknowledge', 'finish', 'goBack'].map((step) => `advised ${step}`),
];

describe('Random sequences of restores and crashes, with places in memory', function () {
  this.timeout(600_000);
  // The stacks of the many expected errors are slow to collect.
  const { stackTraceLimit } = Error;
  before(() => (Error.stackTraceLimit = 0));
  after(() => (Error.stackTraceLimit = stackTraceLimit));

  it('lose no write, and start nothing on a mix', async () => {
    const kills = new Map<string, boolean>();
    const counts = new Map<string, number>();
    for (let round = 0; round < SEQUENCES; round++) {
      const sequence = sequenceOf(firstSeed() + round);
      for (const situation of await playSequence(
        sequence,
        new MemoryWorld(sequence.setting, kills),
      ))
        counts.set(situation, (counts.get(situation) ?? 0) + 1);
    }
    const rare = SITUATIONS.filter((one) => (counts.get(one) ?? 0) < 50);
    assert.deepEqual(rare, []);
    const spared = [...kills].filter(([, wasKilled]) => !wasKilled);
    assert.deepEqual(spared, []);
  });
});
