import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

/** A command that the command line runs in the watched container, or the start of a container of its own. */
interface Step {
  execId?: string;
  inputBytes: number;
  /** It has held the writers, and its input has ended with `SAVED`. */
  isLoad?: true;
}

const SAVED = 'saved\n';
/** The number of these lines depends on the time that a safety backup takes, so they are not counted. */
const HEARTBEATS = /^\n+(?=(saved\n)?$)/;

export interface KillPoint {
  /** Counted from 0. */
  step: number;
  /** A number means that the step has got so many bytes of its input. */
  moment: 'before' | number | 'after';
}

/** Lists where a run with these steps can be killed, in order. For the server, a step's end is the start of the next. */
export function killPointsOf(steps: readonly Step[]): KillPoint[] {
  const points = steps.flatMap(({ inputBytes, isLoad }, step) => {
    const beforeSaved = isLoad ? [inputBytes - SAVED.length] : [];
    const inInput = inputBytes === 0 ? [] : [Math.ceil(inputBytes / 2), ...beforeSaved, inputBytes];
    return ['before' as const, ...inInput].map((moment) => ({ step, moment }));
  });
  return [...points, { step: steps.length - 1, moment: 'after' }];
}

/** Stands in front of an engine's socket, records the steps of a run, and kills the run at one of them. */
export class KillingProxy {
  steps: Step[] = [];
  #victim: (KillPoint & { kill: () => void }) | undefined;
  readonly #execIds = new Set<string>();
  readonly #server = createServer({ allowHalfOpen: true }, (client) => this.#forward(client));

  constructor(
    private readonly engineHost: string,
    private readonly containerId: string,
  ) {}

  async listen(socket: string): Promise<void> {
    await once(this.#server.listen(socket), 'listening');
  }

  close(): void {
    this.#server.close();
  }

  beginRun(victim?: KillPoint & { kill: () => void }): void {
    this.steps = [];
    this.#victim = victim;
  }

  #forward(client: Socket): void {
    const engine = connect({ path: this.engineHost.replace('unix://', ''), allowHalfOpen: true });
    let step: Step | undefined;
    let createsCommand = false;
    let isAttached = false;
    const killMoment = () =>
      step && step === this.steps[this.#victim?.step ?? -1] ? this.#victim?.moment : undefined;
    const kill = () => {
      this.#victim?.kill();
      client.destroy();
    };
    client.on('data', (received: Buffer) => {
      const [heartbeats = ''] = HEARTBEATS.exec(received.toString('latin1')) ?? [];
      const chunk = received.subarray(heartbeats.length);
      if (heartbeats) engine.write(heartbeats);
      if (step && isAttached) {
        if (chunk.equals(Buffer.from(SAVED))) step.isLoad = true;
        const moment = killMoment();
        const allowed = typeof moment === 'number' ? moment - step.inputBytes : Infinity;
        step.inputBytes += chunk.length;
        engine.write(chunk.subarray(0, allowed));
        if (allowed <= chunk.length) kill();
        return;
      }
      const [, path] = /^[A-Z]+ (\S+) HTTP/.exec(chunk.toString('latin1', 0, 2000)) ?? [];
      if (path !== undefined) {
        createsCommand = path.includes(`/containers/${this.containerId}/exec`);
        step = this.#stepOf(path);
        if (step) this.steps.push(step);
      }
      if (killMoment() === 'before') kill();
      else engine.write(chunk);
    });
    engine.on('data', (chunk: Buffer) => {
      const execId = createsCommand ? /"Id":"(\w+)"/.exec(chunk.toString())?.[1] : undefined;
      if (execId !== undefined) this.#execIds.add(execId);
      isAttached = step?.execId !== undefined;
      if (!isAttached && killMoment() !== undefined) kill();
    });
    engine.on('end', () => {
      if (killMoment() !== undefined) kill();
    });
    engine.on('error', () => client.destroy()).pipe(client);
    client.on('error', () => undefined);
    client.on('end', () => engine.end());
    client.on('close', () => engine.destroySoon());
  }

  #stepOf(path: string): Step | undefined {
    const [, kind, id = ''] = /\/(exec|containers)\/([^/]+)\/start/.exec(path) ?? [];
    if (kind === 'containers') return { inputBytes: 0 };
    return this.#execIds.has(id) ? { execId: id, inputBytes: 0 } : undefined;
  }
}
