// The writer of keys, for a restore and for an undo.
import { hasCode } from '../../../core/errors';
import type { UndoOutcome } from '../../../core/ports';
import { failureOf, isUnconfirmed, isUnreachable, outcomeOf } from '../../shared/objects/outcomes';
import type { ConsulClient } from '../api/client';
import {
  halves,
  isTooLarge,
  type KeyStep,
  MAX_STEPS,
  MAX_TRANSACTION_BYTES,
  transact,
  urlPathOf,
} from './transaction';

export const NOT_UTF8_REASON =
  'Its name is not valid UTF-8. Consul accepts that only in a complete snapshot.';

/** What a step takes in a request, besides its key and its value. */
const STEP_BYTES = 100;

export interface KeyContent {
  value: Buffer;
  /** Digits, because flags have 64 bits. */
  flags: string;
}

export interface KeyWrite {
  /** Names the write in its outcome. */
  path: string;
  key: string;
  /** The key is changed only if it still has this index. 0 means that it does not exist. */
  index: number;
  /** Undefined deletes the key. */
  content: KeyContent | undefined;
}

/** Writes and deletes keys with check-and-set, as many in each transaction as Consul accepts. */
export class KeyWriter {
  /** The error after which nothing more was sent: the cluster is unreachable, or has not confirmed a write. */
  interruption: Error | undefined;

  /** @param stop no further transaction is started. Only `signal` ends a running one */
  constructor(
    private readonly client: ConsulClient,
    private readonly report: (outcome: UndoOutcome) => void,
    private readonly signal: AbortSignal,
    private readonly stop = signal,
  ) {}

  /** @throws only the errors of `writes` */
  async write(writes: AsyncIterable<KeyWrite>): Promise<void> {
    for await (const batch of inBatches(writes)) {
      await this.#send(batch);
      if (this.#hasEnded) return;
    }
  }

  get #hasEnded(): boolean {
    return this.stop.aborted || this.interruption !== undefined;
  }

  async #send(batch: readonly KeyWrite[]): Promise<void> {
    if (batch.length === 0 || this.#hasEnded) return;
    const sendAgain = await this.#attempt(batch).catch((error: unknown) => {
      for (const { path } of batch) this.report(failureOf(path, error));
      const isLasting = isUnreachable(error) || hasCode(error, 'consul.rateLimited');
      if (isLasting || isUnconfirmed(error)) this.interruption = error as Error;
      return [];
    });
    for (const part of sendAgain) await this.#send(part);
  }

  /** @returns the batches that still have to be sent */
  async #attempt(batch: readonly KeyWrite[]): Promise<KeyWrite[][]> {
    try {
      return [await this.#transact(batch)];
    } catch (error) {
      const [first, second] = batch;
      if (first === undefined || !isTooLarge(error)) throw error;
      if (second !== undefined) return halves(batch);
      this.report(outcomeOf(first.path, await this.#writeByUrl(first, error)));
      return [];
    }
  }

  /** @returns the writes that only another key has stopped */
  async #transact(batch: readonly KeyWrite[]): Promise<KeyWrite[]> {
    const steps = batch.flatMap((write) => stepsOf(write).map((step) => ({ write, step })));
    const sent = steps.map(({ step }) => step);
    const { refused } = await transact(this.client, sent, this.signal);
    if (refused.size === 0) {
      for (const { path } of batch) this.report(outcomeOf(path, true));
      return [];
    }
    const errors = new Map([...refused].map(([at, error]) => [steps[at]?.write, error]));
    for (const [write, error] of errors) {
      if (write) this.report(error ? failureOf(write.path, error) : outcomeOf(write.path, false));
    }
    return batch.filter((write) => !errors.has(write));
  }

  /** A value is a third larger in a transaction, so one that is too large for it may still fit by itself. */
  async #writeByUrl({ key, index, content }: KeyWrite, tooLarge: unknown): Promise<boolean> {
    const path = urlPathOf(key);
    if (path === undefined || content === undefined) throw tooLarge;
    const query = { cas: String(index), flags: content.flags };
    const options = { purpose: 'write a key', needs: 'key = "write"', query, signal: this.signal };
    const { text } = await this.client
      .write(path, content.value, options)
      .catch((error: unknown) => {
        // Consul 1.21 rejects unusual names in a path. Then only a higher limit helps.
        throw hasCode(error, 'consul.notConsul') ? tooLarge : error;
      });
    return text.trim() === 'true';
  }
}

async function* inBatches(writes: AsyncIterable<KeyWrite>): AsyncGenerator<KeyWrite[]> {
  let batch: KeyWrite[] = [];
  let steps = 0;
  let bytes = 0;
  for await (const write of writes) {
    const { key, content } = write;
    const ownSteps = content === undefined ? 2 : 1;
    const valueBytes = ((content?.value.length ?? 0) * 4) / 3;
    const ownBytes = ownSteps * (STEP_BYTES + Buffer.byteLength(key)) + valueBytes;
    if (steps + ownSteps > MAX_STEPS || bytes + ownBytes > MAX_TRANSACTION_BYTES) {
      yield batch;
      [batch, steps, bytes] = [[], 0, 0];
    }
    batch.push(write);
    steps += ownSteps;
    bytes += ownBytes;
  }
  yield batch;
}

function stepsOf({ key: Key, index: Index, content }: KeyWrite): KeyStep[] {
  if (content !== undefined)
    return [
      { Verb: 'cas', Key, Index, Value: content.value.toString('base64'), Flags: content.flags },
    ];
  // `delete-cas` would also succeed for a key that somebody else has just deleted.
  return [
    { Verb: 'check-index', Key, Index },
    { Verb: 'delete', Key },
  ];
}
