import { PassThrough } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { throwIfCancelled } from '../../../../core/errors';
import { maskSharePasswords } from '../../../../core/util/redact';
import { awaitAll } from '../../../../core/util/concurrent';
import { linesOf } from '../../../../restic/read/rawPaths';
import { textAt } from '../../../shared/jsonValues';
import { volumeId } from '../../archive/storedData';
import type { DataRun } from '../../data/dataRun';
import { commandContainerOf } from '../../data/dumps';
import { shellIn } from '../../data/helper/exec';
import { type ClaimName, podsUsing } from '../../data/site/claimUsers';
import { kubernetesErrors } from '../../errors';
import type { KubernetesObject } from '../../objects/object';
import { isRunning } from '../../objects/pods';
import { claimMountsOf } from '../claimMounts';
import { AS_ASKED, commandScript, END, GO_ON } from './commandScript';

const COMMAND_MINUTES = 10;
/** Without a line from us for this long, the pod runs its second command. */
const SILENCE_SECONDS = 60;
const GO_ON_MS = 10_000;
/** The error output can arrive after the exit code, and a program in the background can keep it open. */
const ERRORS_MS = 2000;

type When = 'before' | 'after';

const commandOf = ({ metadata }: KubernetesObject, when: When) =>
  textAt(metadata, 'annotations', `cluster-backup.${when}`);

export const hasCommands = (pod: KubernetesObject): boolean =>
  isRunning(pod) && (commandOf(pod, 'before') ?? commandOf(pod, 'after')) !== undefined;

/** A `Pause` by the commands in the annotations of the pods that use the claims. */
export class PodCommands {
  readonly by = 'commands';
  /** By the name of the pod. All are in one namespace. */
  readonly #sessions = new Map<string, Session>();

  constructor(
    private readonly run: DataRun,
    private readonly claims: readonly ClaimName[],
  ) {}

  async begin(): Promise<void> {
    for (const claim of this.claims)
      for (const pod of (await podsUsing(this.run.cluster, claim)).filter(hasCommands))
        this.#sessions.set(pod.metadata.name, new Session(this.run, pod));
    this.run.context.progress({ phase: 'Running the commands of the pods' });
    await this.#inEach((session) => session.begin());
  }

  async covers(claim: ClaimName): Promise<boolean> {
    const writes = (pod: KubernetesObject) =>
      claimMountsOf(pod).some(({ id }) => id === volumeId(claim));
    return (await podsUsing(this.run.cluster, claim))
      .filter(writes)
      .every(
        (pod) => commandOf(pod, 'before') !== undefined && this.#sessions.has(pod.metadata.name),
      );
  }

  end(): Promise<void> {
    return this.#inEach((session) => session.end());
  }

  /** A failure in one pod does not end the work in the others. */
  async #inEach(work: (session: Session) => Promise<void>): Promise<void> {
    const all = [...this.#sessions.values()].map(work);
    await awaitAll(all);
  }
}

/** One run of `commandScript`. If its connection is closed, the pod does the rest. */
class Session {
  readonly #input = new PassThrough();
  readonly #close = new AbortController();
  #lines: AsyncIterator<string> | undefined;
  #errors = '';
  #goOn: NodeJS.Timeout | undefined;

  constructor(
    private readonly run: DataRun,
    private readonly pod: KubernetesObject,
  ) {}

  async begin(): Promise<void> {
    const { pod } = this;
    const { cluster, context } = this.run;
    const { namespace = '', name } = pod.metadata;
    const shell = shellIn(cluster.client, {
      namespace,
      pod: name,
      container: commandContainerOf(pod),
    });
    const script = commandScript(
      commandOf(pod, 'before') ?? ':',
      commandOf(pod, 'after') ?? ':',
      SILENCE_SECONDS,
    );
    const running = await shell({
      command: ['sh', '-c', script],
      input: this.#input,
      onErrorOutput: (chunk) => (this.#errors = (this.#errors + chunk.toString()).slice(-1000)),
      signal: this.#close.signal,
    });
    this.#lines = linesOf(running.output);
    throwIfCancelled(context.signal);
    const cancel = () => {
      context.log.warn(
        `The pod ${name} still runs its command cluster-backup.before, and then cluster-backup.after.`,
      );
      this.#close.abort();
    };
    context.signal.addEventListener('abort', cancel);
    const [code] = await this.#resultOf('before').finally(() =>
      context.signal.removeEventListener('abort', cancel),
    );
    if (code !== 0) throw this.#failure('before', `exited with ${code}`);
    this.#goOn = setInterval(() => this.#input.write(`${GO_ON}\n`), GO_ON_MS);
  }

  async end(): Promise<void> {
    clearInterval(this.#goOn);
    let hasFailed = !this.#goOn;
    if (!hasFailed) this.#errors = '';
    try {
      if (this.#lines === undefined) return;
      this.#input.write(`${END}\n`);
      const [code, reason] = await this.#resultOf('after');
      hasFailed ||= code !== 0;
      if (hasFailed)
        await Promise.race([this.#untilEnd(), sleep(ERRORS_MS, undefined, { ref: false })]);
      if (code !== 0)
        throw this.#failure('after', `exited with ${code}, so the program may still be paused`);
      if (this.#goOn && reason !== AS_ASKED)
        throw this.#failure('after', 'ran too early, because the connection stalled');
    } finally {
      this.#close.abort();
      // An error's message goes into the unencrypted manifest, so the output of a failed command is only logged.
      if (hasFailed && this.#errors !== '')
        this.run.context.log.warn(
          `${this.pod.metadata.name}: ${maskSharePasswords(this.#errors.trim())}`,
        );
    }
  }

  async #untilEnd(): Promise<void> {
    await this.#lines?.next().catch(() => undefined);
  }

  async #resultOf(when: When): Promise<number[]> {
    const limit = setTimeout(() => this.#close.abort(when), COMMAND_MINUTES * 60_000);
    const lines = this.#lines;
    this.#lines = undefined;
    try {
      for (let next = await lines?.next(); next?.done === false; next = await lines?.next()) {
        const [word, ...numbers] = next.value.split(' ');
        if (word !== when) continue;
        this.#lines = lines;
        return numbers.map(Number);
      }
    } catch (error) {
      if (this.#close.signal.reason !== when) throw error;
      throw this.#failure(when, `did not end within ${COMMAND_MINUTES} minutes`);
    } finally {
      clearTimeout(limit);
    }
    throw this.#failure(when, 'did not report its end');
  }

  #failure(when: When, what: string): Error {
    return kubernetesErrors.commandFailed({
      message: `The command cluster-backup.${when} of the pod ${this.pod.metadata.name} ${what}.`,
    });
  }
}
