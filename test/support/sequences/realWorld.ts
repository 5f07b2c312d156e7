import assert from 'node:assert/strict';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { waitFor } from '../../programs/wait';
import { seedsOf } from '../random/rounds';
import { Application, JOURNAL_FOLDER, mountDisk } from './application';
import { SPARE_BYTES } from './files';
import { FIXED_SEQUENCES } from './fixedSequences';
import type { Platform } from './platform';
import { playSequence } from './play';
import { Product } from './product';
import { sequenceOf } from './steps';
import type { Command, Fault, Observation, Outcome, Removal, Setting, World } from './world';

/** About how many requests follow the first change to a place, until both are written. */
const WRITING_REQUESTS = 6;

const isChanging = (request: string) => /^(?!GET|HEAD)|\/exec$/.test(request);

/** Adds a test for each seed. */
export function describeSequences(name: string, startPlatform: () => Promise<Platform>): void {
  describe(`Random sequences of restores and crashes, on ${name}`, function () {
    this.timeout(1_800_000);
    useQuickResticKeys();
    let platform: Platform;

    before(async () => {
      platform = await startPlatform();
      await mountDisk(platform.node, JOURNAL_FOLDER);
    });
    after(() => platform.stop());

    const random = seedsOf(2).map((seed) => ({
      ...sequenceOf(seed),
      title: `seed ${seed}`,
      situations: [],
    }));
    for (const { title, situations, ...sequence } of [...random, ...FIXED_SEQUENCES]) {
      it(`lose no write, and start nothing on a mix: ${title}`, async () => {
        const application = new Application(platform);
        application.freeDisks();
        const { seed, setting } = sequence;
        const product = await Product.make(
          platform,
          await platform.reset(seed, setting),
          setting.policy,
        );
        application.clearEvents();
        try {
          const reached = await playSequence(
            sequence,
            new RealWorld(platform, application, product, setting),
          );
          console.log(`      reached: ${[...reached].join(', ')}`);
          assert.deepEqual(
            situations.filter((situation) => !reached.has(situation)),
            [],
          );
        } finally {
          await product.remove();
        }
      });
    }
  });
}

class RealWorld implements World {
  constructor(
    private readonly platform: Platform,
    private readonly application: Application,
    private readonly product: Product,
    private readonly setting: Setting,
  ) {}

  async run(command: Command, fault?: Fault): Promise<Outcome> {
    const { product, application } = this;
    if (command.kind === 'prune') product.forgetFiles();
    const running = fault?.kind === 'kill' ? product.startProcess(command) : product.start(command);
    const trap =
      fault &&
      this.arm(fault, () => {
        if (fault.kind === 'fullDisk') application.fillDisks(0);
        else if (fault.kind !== 'error') running.interrupt();
      });
    const isWriting = this.setting.keepsWriting && command.kind !== 'backup';
    this.platform.onRequest((request) => {
      if (isWriting && isChanging(request) && application.state() === 'running')
        application.writeAlong();
      trap?.onRequest(request);
    });
    return running.outcome.finally(() => {
      trap?.disarm();
      this.platform.onRequest(() => undefined);
    });
  }

  advice(): Promise<string[][]> {
    return this.product.advice();
  }

  async start(): Promise<void> {
    await this.platform.start();
    if (!(await this.settle())) throw new Error('The user could not start the application.');
  }

  remove(removal: Removal): Promise<void> {
    return this.platform.remove(removal);
  }

  write(name: string): Promise<void> {
    this.application.write(name);
    return Promise.resolve();
  }

  setDiskFull(isFull: boolean): Promise<void> {
    if (isFull) this.application.fillDisks(SPARE_BYTES);
    else this.application.freeDisks();
    return Promise.resolve();
  }

  restartEngine(): Promise<void> {
    return this.platform.restartEngine();
  }

  renameHost(): Promise<void> {
    return this.platform.renameHost?.() ?? this.platform.restartEngine();
  }

  async observe(): Promise<Observation> {
    const { product, application } = this;
    const backups = await product.backups();
    const isRunning = await this.settle();
    const unfinished = await product.operations.unfinished(
      { cluster: product.cluster },
      product.context(),
    );
    return { isRunning, backups, unfinished, files: application.files(), ...application.events() };
  }

  /** Calls `strike` at the fault's moment: before a request, or as soon as a place changes. */
  private arm({ kind, from, percent }: Fault, strike: () => void) {
    const { platform, application } = this;
    // The application's own last write does not count as a change.
    const versioned = () =>
      Object.keys(application.files())
        .filter((path) => /^.\/[wt]/.test(path))
        .join();
    const original = versioned();
    let isWriting = false;
    const hasWritten = () => (isWriting ||= versioned() !== original);
    let left = Math.floor(
      ((from === 'start' ? platform.changingRequests : WRITING_REQUESTS) * percent) / 100,
    );
    const isImmediate = from === 'writing' && left === 0 && kind !== 'error';
    const timer = setInterval(() => {
      if (isImmediate && hasWritten() && left-- === 0) strike();
    }, 10);
    const onRequest = (request: string) => {
      const counts = from === 'writing' ? hasWritten() : isChanging(request);
      if (!counts || left-- !== 0) return;
      strike();
      if (kind === 'kill' || kind === 'error') throw new Error('The request is lost.');
    };
    return { onRequest, disarm: () => clearInterval(timer) };
  }

  /** @returns whether the application runs */
  private settle(): Promise<boolean> {
    const probe = async () => {
      const isRunning = await this.platform.isRunning();
      const state = this.application.state();
      if (isRunning !== undefined && state === (isRunning ? 'running' : 'stopped'))
        return isRunning;
      throw new Error(`It is ${state}, and the platform reports ${String(isRunning)}.`);
    };
    return waitFor('the application to start or stop', probe, { timeoutMs: 180_000 });
  }
}
