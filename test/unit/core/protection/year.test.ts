import assert from 'node:assert/strict';
import { repeatText, seedsOf } from '../../../support/random/rounds';
import { SeededRandom } from '../../../support/random/seededRandom';
import { SimulatedCluster, type Files, type SimulatedPlace } from './simulatedCluster';

const IDS = ['volume/a/one', 'volume/a/two', 'folder/a/three', 'folder/a/four'] as const;
const NO_FILES: Files = new Map();

/** Plays a year of changes, and knows what was lost without asking the product. */
class Year {
  readonly cluster = new SimulatedCluster();
  readonly seen = { green: 0, atRisk: 0, keptForPlace: 0 };
  /** The last state of each place that a backup got while nothing was wrong with it. */
  readonly #lastGood = new Map<string, Files>();
  /** The places that were emptied, deleted or unmounted, and that the user has not dealt with. */
  readonly #harmed = new Set<string>();
  /** Those of them that a backup has seen in that state. */
  readonly #noticed = new Set<string>();
  #existed: string[] = [];

  constructor(private readonly random: SeededRandom) {}

  day(): void {
    const { cluster, random } = this;
    for (const id of IDS) if (random.chance(0.15)) this.#change(id, cluster.places.get(id));
    // Before the next backup, only a wider selection can have changed what the last one should have had.
    if (cluster.verdict.state === 'restorable') {
      const saved = cluster.contents.get(cluster.verdict.backup?.id ?? '');
      for (const id of this.#existed) assert.ok(cluster.excluded.has(id) || saved?.has(id), id);
    }
    const unreadable = random.subset(IDS, 0.02);
    for (const [id, files] of cluster.backUp(unreadable))
      if (!this.#harmed.has(id)) this.#lastGood.set(id, files);
    this.#existed = [...cluster.places.keys()];
    for (const id of cluster.excluded) this.#forget(id);
    for (const id of this.#harmed) if (!unreadable.some((one) => one === id)) this.#noticed.add(id);
    const reasons = cluster.prune();
    if (reasons.some((why) => why.startsWith('the last with'))) this.seen.keptForPlace++;
    this.#check();
  }

  #check(): void {
    const { cluster } = this;
    const { state, backup } = cluster.verdict;
    this.seen[state === 'restorable' ? 'green' : 'atRisk']++;
    for (const [id, files] of this.#lastGood)
      assert.ok(files.size === 0 || cluster.keeps(id, files), `The last state of ${id} is pruned.`);
    if (state !== 'restorable') return;
    for (const [id, { files }] of cluster.places) {
      if (cluster.excluded.has(id)) continue;
      assert.equal(cluster.contents.get(backup?.id ?? '')?.get(id), files, `Green without ${id}.`);
      assert.ok(!this.#harmed.has(id), `Green although ${id} was emptied.`);
    }
  }

  #change(id: string, place: SimulatedPlace | undefined): void {
    const { cluster, random } = this;
    const action = random.below(8);
    if (cluster.excluded.has(id)) {
      if (action < 3) cluster.excluded.delete(id);
    } else if (this.#harmed.has(id)) this.#whileHarmed(id, place, action);
    else if (place === undefined)
      cluster.places.set(id, { files: this.#grown(NO_FILES, 1e6), hasDisk: random.chance(0.5) });
    else if (action < 3) place.files = this.#grown(place.files, 1e6);
    else if (action === 3) cluster.excluded.add(id);
    // Nothing can tell the loss of what no backup has seen.
    else if (this.#lastGood.get(id) === place.files && this.#isLarge(place.files)) {
      this.#harmed.add(id);
      if (action === 4) cluster.places.delete(id);
      else if (action === 5 || !place.hasDisk) place.files = this.#started();
      else place.covered = random.chance(0.5) ? NO_FILES : this.#grown(NO_FILES, 1e9);
    }
  }

  #whileHarmed(id: string, place: SimulatedPlace | undefined, action: number): void {
    const { cluster } = this;
    if (action < 2 && this.#noticed.has(id) && !cluster.codes.includes('incomplete')) {
      assert.ok(cluster.acknowledge(id), `The loss of ${id} is not listed.`);
      if (place?.covered) cluster.places.set(id, { files: place.covered, hasDisk: false });
      this.#forget(id);
    } else if (action < 5) {
      const files = this.#lastGood.get(id) ?? NO_FILES;
      cluster.places.set(id, { files, hasDisk: place?.hasDisk ?? true });
      this.#harmed.delete(id);
      this.#noticed.delete(id);
    } else if (place && !place.covered) {
      place.files = this.#grown(place.files, 1000);
      this.#noticed.delete(id);
    }
  }

  #forget(id: string): void {
    for (const known of [this.#harmed, this.#noticed, this.#lastGood]) known.delete(id);
  }

  #isLarge(files: Files): boolean {
    return [...files.values()].some((size) => size >= 1e6);
  }

  /** A program may write a small file at its start. */
  #started(): Files {
    return this.random.chance(0.5) ? NO_FILES : this.#grown(NO_FILES, 100);
  }

  #grown(files: Files, size: number): Files {
    return new Map([...files, [String(this.random.word()), size]]);
  }
}

describe('A year of a cluster whose places come, go, are emptied, unmounted and excluded', () => {
  for (const seed of seedsOf(5)) {
    it(`is green only if all can be restored, and keeps the last good state of each (seed ${seed})`, () => {
      const year = new Year(new SeededRandom(seed));
      for (let day = 1; day <= 365; day++) {
        try {
          year.day();
        } catch (cause) {
          throw new Error(`Day ${day}. ${repeatText(seed)}`, { cause });
        }
      }
      for (const [what, days] of Object.entries(year.seen)) assert.ok(days > 5, what);
    });
  }
});
