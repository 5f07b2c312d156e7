import type { RunningEngine } from '../../../programs/docker/engine';
import { temporaryFolder } from '../../../programs/folders';
import { repeatText, sampleOf, seedsOf } from '../../../support/random/rounds';
import { SeededRandom } from '../../../support/random/seededRandom';
import { sharedSwarm } from '../support/sharedSwarm';
import { wipeEngine } from '../support/swarmFixture';
import { Trial } from './trial';

const STEPS = 150;

describe('A cluster whose backups go through random steps', function () {
  this.timeout(1_800_000);
  let engine: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  before(async () => void (engine = await sharedSwarm('node1')));
  after(() => wipeEngine(engine));
  beforeEach(async () => void (folder = await temporaryFolder('verdict')));
  afterEach(() => folder.remove());

  for (const seed of seedsOf(1)) {
    it(`has one verdict everywhere, can be restored from its backup, and loses nothing that is kept (seed ${seed})`, async () => {
      const random = new SeededRandom(seed);
      const trial = new Trial(folder.path, engine, random);
      await trial.begin();
      const done = [`nothing: ${await trial.check()}`];
      let bag: string[] = [];
      while (done.length <= sampleOf(STEPS)) {
        // Drawn without putting back, so that even a short trial has every step.
        if (bag.length === 0)
          bag = [
            ...Object.keys(trial.steps),
            'back up',
            'back up',
            'back up',
            'import',
            'prune',
            'acknowledge',
          ];
        const [name = ''] = bag.splice(random.below(bag.length), 1);
        try {
          if ((await trial.steps[name]?.()) !== false) done.push(`${name}: ${await trial.check()}`);
        } catch (error) {
          const steps = `At "${name}", after:\n${done.join('\n')}\n${repeatText(seed)}`;
          throw new Error(`${String(error)}\n${steps}`, { cause: error });
        }
      }
    });
  }
});
