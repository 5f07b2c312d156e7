import { defined } from '../core/util/defined';
import { scanJson } from '../core/util/scanJson';
import type { CallMessage, WorkerReply } from '../runtime/messages/workerMessages';
import { countText, spanText } from '../text/figures';
import {
  type Budget,
  BUDGETS,
  type Cost,
  MAX_MESSAGE_VALUES,
  MAX_UNANSWERED,
  MAX_UNASKED,
} from './budget';
import { serverErrors } from './errors';
import { decodeMessage, jsonOfLine } from './messageText';

type Call = Pick<CallMessage, 'id' | 'asks' | 'own' | 'workId'>;

/** What a call has used. */
interface Account extends Cost {
  seconds: number;
  readonly budget: Budget;
  readonly asks: readonly string[];
  /** The questions that this machine works on. */
  readonly open: Set<number>;
}

function defaultBudget({ asks, own, workId }: Call): Budget {
  if (asks.length > 0) return BUDGETS.stream;
  return own || workId !== undefined ? BUDGETS.work : BUDGETS.query;
}

/** Counts what one connection costs. Its methods throw if a budget is passed, and the connection must then be closed. */
export class ConnectionMeter {
  readonly #accounts = new Map<number, Account>();
  readonly #questions = new Map<number, Cost>();
  readonly #unanswered = { bytes: 0, values: 0, count: 0 };
  #unaskedBytes = 0;
  #seconds = 0;

  constructor(private readonly server: string) {}

  /** Returns a function to call at the end of the call. */
  begin(call: Call, budget = defaultBudget(call)): () => void {
    const { id, asks } = call;
    this.#accounts.set(id, { bytes: 0, values: 0, seconds: 0, budget, asks, open: new Set() });
    return () => void this.#accounts.delete(id);
  }

  /** Parses a line, if any of the calls can afford it. Returns undefined for other text. */
  readonly read = (line: string): { value: unknown; cost: Cost } | undefined => {
    const json = jsonOfLine(line);
    const cost = { bytes: Buffer.byteLength(line), values: scanJson(json ?? '').values };
    if (json === undefined) {
      this.#chargeUnasked(cost);
      return undefined;
    }
    const [richest = BUDGETS.query] = [...this.#accounts.values()]
      .map(({ budget }) => budget)
      .sort((first, second) => second.values - first.values);
    this.#assertWithin(cost, { ...richest, values: Math.min(richest.values, MAX_MESSAGE_VALUES) });
    return { value: decodeMessage(line), cost };
  };

  charge(message: WorkerReply | { type: 'alive' }, cost: Cost): void {
    const account = 'id' in message ? this.#accounts.get(message.id) : undefined;
    if ('ask' in message) this.#hold(message.ask, cost);
    if (account === undefined || (message.type === 'ask' && !account.asks.includes(message.name))) {
      this.#chargeUnasked(cost);
      return;
    }
    account.bytes += cost.bytes;
    account.values += cost.values;
    if (!account.budget.isDeadline) account.seconds = 0;
    if ('ask' in message) account.open.add(message.ask);
    this.#assertWithin(account, account.budget);
  }

  /** Returns a function to call once the answer has left: a server may ask without ever reading. */
  answer(ask: number): () => void {
    const { bytes = 0, values = 0 } = this.#questions.get(ask) ?? {};
    this.#questions.delete(ask);
    for (const { open } of this.#accounts.values()) open.delete(ask);
    return () => {
      this.#unanswered.bytes -= bytes;
      this.#unanswered.values -= values;
      this.#unanswered.count--;
    };
  }

  /** To be called each second. A clock would also count the time in which the laptop sleeps. */
  tick(): void {
    if (++this.#seconds % 60 === 0) this.#unaskedBytes = 0;
    for (const account of this.#accounts.values()) {
      const { seconds, isDeadline, forMoreTime } = account.budget;
      if (account.open.size === 0) account.seconds++;
      if (account.seconds <= seconds) continue;
      const what = isDeadline ? 'has not finished within' : 'has made no progress for';
      throw serverErrors[isDeadline ? 'unreachable' : 'overLimit']({
        message: `The server ${this.server} is connected, but ${what} ${spanText(seconds)}.`,
        next: forMoreTime ?? 'Check the load and the mounted shares of the server.',
      });
    }
  }

  #hold(ask: number, cost: Cost): void {
    this.#questions.set(ask, cost);
    this.#unanswered.bytes += cost.bytes;
    this.#unanswered.values += cost.values;
    this.#unanswered.count++;
    if (this.#unanswered.count > MAX_UNANSWERED.count) throw this.#tooMuch('too many questions');
    this.#assertWithin(this.#unanswered, MAX_UNANSWERED);
  }

  #chargeUnasked({ bytes }: Cost): void {
    // One message alone never closes the connection: it may be the late result of a cancelled call.
    this.#unaskedBytes += Math.min(Math.max(bytes, MAX_UNASKED.lineBytes), MAX_UNASKED.bytes / 2);
    if (this.#unaskedBytes <= MAX_UNASKED.bytes) return;
    throw this.#tooMuch(
      'too much text that was not asked for',
      'Log in to the server, and check what its profile and "cluster-backup status" print.',
    );
  }

  #assertWithin(used: Cost, { bytes, values, forMoreData: next }: Omit<Budget, 'seconds'>): void {
    if (used.bytes > bytes) throw this.#tooMuch(`more than ${bytes / 1024 ** 2} MiB`, next);
    if (used.values > values) throw this.#tooMuch(`more than ${countText(values)} values`, next);
  }

  #tooMuch(what: string, next?: string): Error {
    return serverErrors.overLimit({
      message: `The server ${this.server} has sent ${what}, so the connection was closed.`,
      ...defined({ next }),
    });
  }
}
