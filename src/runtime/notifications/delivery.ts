import type { Failure } from '../../core/agent/clusterNotifier';
import { agentErrors } from '../../core/agent/clusterProblem';
import type { AgentEvent } from '../../core/agent/ports';
import { failureOf } from '../../core/agent/runs';
import { hasCode } from '../../core/errors';
import { withLinkedSignal } from '../../core/util/linkedSignal';
import { retry, type RetryPolicy } from '../../core/util/retry';
import { counted } from '../../text/figures';
import { runHook, type RunHookOptions } from '../hooks/runHook';
import { retryHintsOf } from '../hooks/webhook';
import type { Message, Outbox } from './outbox';
import { alternativesTo, type Recipient, recipientFor, recipientsOf } from './recipients';

export interface DeliveryOptions extends RunHookOptions {
  /** Cancels the sending. The messages are kept. */
  signal: AbortSignal;
  /** The pause before the second attempt at a webhook. Default: a second. */
  pauseMs?: number;
}

/** Why a message did not arrive. */
export interface SendFailure {
  error: Failure;
  /** The recipient responded, and may accept other messages. */
  isRefused?: boolean;
  /** The recipient asked to wait until this time, in milliseconds since 1970. */
  waitUntil?: number | undefined;
}

/** The result of sending a recipient's waiting messages. */
export interface Delivery {
  recipient: Recipient;
  delivered: number;
  dropped: number;
  waiting: Message[];
  /** Set if messages are still waiting. */
  failure?: SendFailure | undefined;
}

/** For each cluster and recipient. */
const MAX_WAITING = 100;
const PAUSE_MS = 1_000;
/** A longer wait is left to a later delivery. */
const MAX_PAUSE_MS = 10_000;
/** A wrong `Retry-After` must not stop the notifications for good. */
const MAX_WAIT_MS = 86_400_000;

/** Sends one event. A webhook gets a second attempt, because it may be unreachable for a moment. Never throws. */
export async function sendEvent(
  options: DeliveryOptions,
  recipient: Recipient,
  event: AgentEvent,
): Promise<SendFailure | undefined> {
  const attempt = () =>
    withLinkedSignal(options.signal, (own) => runHook(options, recipient, event, own));
  const policy: RetryPolicy = (error, failures) => {
    const { isRefused, waitMs = options.pauseMs ?? PAUSE_MS } = retryHintsOf(error);
    const mayPass = hasCode(error, 'agent.webhookFailed') && !isRefused;
    return failures === 1 && mayPass && waitMs <= MAX_PAUSE_MS ? waitMs : undefined;
  };
  try {
    await retry(attempt, policy, options.signal);
    return undefined;
  } catch (error) {
    const { isRefused, waitMs } = retryHintsOf(error);
    return {
      error: failureOf(error),
      // A script may exit with an error for the events that it does not handle.
      isRefused: isRefused || hasCode(error, 'agent.hookFailed'),
      waitUntil: waitMs === undefined ? undefined : Date.now() + Math.min(waitMs, MAX_WAIT_MS),
    };
  }
}

/** As `sendEvent`, but also tries the other ways to the same addressee. */
async function sendByAnyWay(
  options: DeliveryOptions,
  recipient: Recipient,
  event: AgentEvent,
): Promise<SendFailure | undefined> {
  const failure = await sendEvent(options, recipient, event);
  if (failure === undefined || failure.waitUntil !== undefined) return failure;
  for (const other of await alternativesTo(options, recipient, event))
    if ((await sendEvent(options, other, event)) === undefined) return undefined;
  return failure;
}

/**
 * Sends a recipient's waiting messages in order, until one fails. A refused message is passed over, and is dropped only
 * if it is refused again after another has arrived. Never throws.
 *
 * @param isWorking the recipient has just accepted a message
 * @param inherited collects the problems whose messages have arrived after a correction of the address. A corrected
 *   address also counts as a new recipient, and would be told twice
 */
export async function deliver(
  options: DeliveryOptions,
  outbox: Outbox,
  recipient: Recipient,
  isWorking: boolean,
  inherited: Set<string>,
): Promise<Delivery> {
  const { name } = recipient.cluster;
  const recipients = recipientsOf(recipient.cluster);
  const list = async () =>
    (await outbox.list()).filter((one) => recipientFor(one, recipients)?.id === recipient.id);
  const result: Delivery = { recipient, delivered: 0, dropped: 0, waiting: await list() };
  if (result.waiting.length === 0) return result;
  const unlock = await outbox.lock(recipient.id);
  if (unlock === undefined) return { ...result, failure: { error: busyError() } };

  const remove = async (message: Message) => {
    await outbox.remove(message);
    result.waiting = result.waiting.filter(({ id }) => id !== message.id);
  };
  /** @returns whether the later messages may be sent */
  const send = async (message: Message, dropsRefused: boolean): Promise<boolean> => {
    const { routing } = message.event;
    if (routing?.isForNewRecipients === true && inherited.delete(routing.problem)) {
      await remove(message);
      return true;
    }
    const failure =
      waitFailure(message, recipient) ?? (await sendByAnyWay(options, recipient, eventOf(message)));
    if (routing && !failure && message.to !== recipient.id) inherited.add(routing.problem);
    if (failure !== undefined && !(failure.isRefused && dropsRefused)) {
      result.failure = failure;
      const until = failure.waitUntil;
      if (until !== undefined) await outbox.save({ ...message, wait: { id: recipient.id, until } });
      return failure.isRefused === true;
    }
    await remove(message);
    result[failure ? 'dropped' : 'delivered'] += 1;
    if (failure)
      options.log.warn(
        `${name}: a notification was dropped, because ${recipient.field} refuses it and accepts others. ${failure.error.message} Its text: ${message.event.text}`,
      );
    return true;
  };
  const sendAll = async (dropsRefused: boolean): Promise<boolean> => {
    for (const message of result.waiting) if (!(await send(message, dropsRefused))) return false;
    return true;
  };

  try {
    const all = await list();
    result.waiting = await dropOldest(outbox, all);
    result.dropped = all.length - result.waiting.length;
    if (result.dropped > 0)
      options.log.warn(`${name}: ${recipient.field}: ${droppedText(result.dropped)}`);
    if ((await sendAll(isWorking)) && result.delivered > 0) await sendAll(true);
    return result.waiting.length === 0 ? { ...result, failure: undefined } : result;
  } finally {
    await unlock();
  }
}

/** Keeps the newest messages. The first of them counts the dropped ones, and takes over their wait. */
async function dropOldest(outbox: Outbox, messages: Message[]): Promise<Message[]> {
  const oldest = messages.slice(0, -MAX_WAITING);
  const [first, ...others] = messages.slice(-MAX_WAITING);
  if (first === undefined || oldest.length === 0) return messages;
  const dropped = oldest.reduce((sum, one) => sum + 1 + (one.dropped ?? 0), 0);
  const counting = { ...first, dropped, wait: oldest[0]?.wait };
  await outbox.save(counting);
  for (const message of oldest) await outbox.remove(message);
  return [counting, ...others];
}

function droppedText(count: number): string {
  return `Dropped ${counted(count, 'earlier notification')}, because more than ${MAX_WAITING} were waiting.`;
}

function eventOf({ event, dropped }: Message): AgentEvent {
  if (dropped === undefined) return event;
  const { text, happened = text } = event;
  const first = droppedText(dropped);
  return { ...event, text: `${first} ${text}`, happened: `${first} ${happened}` };
}

function waitFailure({ wait }: Message, { id }: Recipient): SendFailure | undefined {
  if (wait?.id !== id || wait.until <= Date.now()) return undefined;
  const message = `The webhook has asked to wait until ${new Date(wait.until).toISOString()}.`;
  const error = agentErrors.webhookFailed({ message, next: 'Try again after that time.' });
  return { error: failureOf(error), waitUntil: wait.until };
}

function busyError(): Failure {
  const message = 'Another process is sending the waiting notifications.';
  return failureOf(agentErrors.undelivered({ message, next: 'Try again in a minute.' }));
}
