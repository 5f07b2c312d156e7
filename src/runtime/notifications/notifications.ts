import { setMaxListeners } from 'node:events';
import { join } from 'node:path';
import { monotonicFactory } from 'ulid';
import type { AgentCluster, AgentEvent } from '../../core/agent/ports';
import { withLinkedSignal } from '../../core/util/linkedSignal';
import { withTimeLimit } from '../../core/util/timeLimit';
import { untilCancelled } from '../../core/util/untilCancelled';
import { counted } from '../../text/figures';
import type { AgentConfiguration } from '../setup/agentConfiguration';
import { deliver, type Delivery, type DeliveryOptions } from './delivery';
import { Outbox } from './outbox';
import {
  distinct,
  hashOf,
  type Recipient,
  recipientFor,
  recipientsOf,
  recipientsOfEvent,
} from './recipients';
import { type RecorderOptions, UndeliveredRecorder } from './undeliveredRecorder';

export type NotificationOptions = RecorderOptions &
  Omit<DeliveryOptions, 'configuration'> & {
    configuration: Pick<AgentConfiguration, 'find' | 'secretVariables'>;
  };

/** A little less than the minute after which the agent checks everything again. */
const RESEND_MS = 50_000;
/** Refused messages are all sent again each time, so that is done less often. */
const RESEND_REFUSED_MS = 10 * 60_000;
const RECORD_TIMEOUT_MS = 10_000;

const nextId = monotonicFactory();

/** The state of one cluster's notifications in this process. */
interface Mailbox {
  outbox: Outbox;
  /** As it was last configured. */
  cluster: AgentCluster;
  /** By the recipient's ID. */
  lanes: Map<string, Lane>;
  /** Keeps the messages in order while the addresses of their recipients are looked up. */
  lastLookup?: Promise<Recipient[]>;
}

/** The deliveries to one recipient run one at a time, and delay no other recipient. */
interface Lane {
  running?: Promise<Delivery> | undefined;
  /** Starts after the running one, for all messages that have arrived meanwhile. */
  queued?: Promise<Delivery> | undefined;
  last?: Delivery;
  /** On the monotonic clock. */
  resendAt: number;
  /** See `deliver`. */
  inherited: Set<string>;
}

/** Stores each notification before it is sent, and deletes it when it has arrived. No method throws. */
export class Notifications {
  private readonly mailboxes = new Map<string, Mailbox>();
  private readonly recorder: UndeliveredRecorder;

  constructor(private readonly options: NotificationOptions) {
    this.recorder = new UndeliveredRecorder(options);
    // Each delivery adds a listener.
    setMaxListeners(0, options.signal);
  }

  async send(cluster: AgentCluster, event: AgentEvent): Promise<void> {
    const mailbox = this.mailboxOf(cluster);
    const configured = distinct(recipientsOf(cluster)).map(({ id }) => id);
    mailbox.lastLookup = Promise.resolve(mailbox.lastLookup).then(() =>
      recipientsOfEvent(this.options, cluster, event),
    );
    const recipients = await mailbox.lastLookup;
    await Promise.all(
      recipients.map(({ id: to }) => mailbox.outbox.save({ id: nextId(), event, to, configured })),
    );
    await Promise.all(recipients.map((recipient) => this.deliverTo(recipient)));
  }

  /** Sends the waiting messages to each recipient whose next attempt is due. */
  async resend(cluster: AgentCluster): Promise<void> {
    const mailbox = this.mailboxOf(cluster);
    const due = distinct(recipientsOf(cluster)).filter(
      ({ id }) => (mailbox.lanes.get(id)?.resendAt ?? 0) <= performance.now(),
    );
    await Promise.all([
      this.cleanUp(cluster),
      ...due.map((recipient) => this.deliverTo(recipient)),
    ]);
  }

  /**
   * Sends a recipient's waiting messages now.
   *
   * @param isWorking see `deliver`
   */
  async deliverTo(recipient: Recipient, isWorking = false): Promise<Delivery> {
    const mailbox = this.mailboxOf(recipient.cluster);
    const lane = mailbox.lanes.get(recipient.id) ?? { resendAt: 0, inherited: new Set<string>() };
    mailbox.lanes.set(recipient.id, lane);
    lane.resendAt = Infinity;
    lane.queued ??= Promise.resolve(lane.running).then(async () => {
      lane.running = lane.queued;
      lane.queued = undefined;
      const delivery = await deliver(
        this.options,
        mailbox.outbox,
        recipient,
        isWorking,
        lane.inherited,
      );
      this.logChange(delivery, lane.last);
      lane.last = delivery;
      lane.resendAt =
        performance.now() + (delivery.failure?.isRefused ? RESEND_REFUSED_MS : RESEND_MS);
      return delivery;
    });
    const delivery = await lane.queued;
    await this.record(mailbox);
    return delivery;
  }

  /** Drops the messages of hooks that were removed. */
  async cleanUp(cluster: AgentCluster): Promise<void> {
    // An entry with an error may only seem to have lost its hooks.
    if (cluster.problem !== undefined) return;
    const mailbox = this.mailboxOf(cluster);
    const messages = await mailbox.outbox.list();
    const recipients = recipientsOf(mailbox.cluster);
    for (const message of messages.filter((one) => recipientFor(one, recipients) === undefined)) {
      await mailbox.outbox.remove(message);
      this.options.log.warn(
        `${cluster.name}: a notification was dropped, because its hook was removed. Its text: ${message.event.text}`,
      );
    }
    await this.record(mailbox);
  }

  undeliveredTexts(): string[] {
    return [...this.mailboxes.values()].flatMap((mailbox) =>
      lastDeliveries(mailbox).flatMap((delivery) =>
        delivery?.failure
          ? `${counted(delivery.waiting.length, 'notification')} of "${mailbox.cluster.name}" could not be delivered to ${delivery.recipient.field}: ${delivery.failure.error.message}`
          : [],
      ),
    );
  }

  private mailboxOf(cluster: AgentCluster): Mailbox {
    const { configuration, state, log } = this.options;
    // Not by the backup folder, which may be the setting that is corrected while messages wait.
    const key = hashOf([configuration.find(cluster.key)?.file ?? cluster.file, cluster.name]);
    const mailbox = this.mailboxes.get(key) ?? {
      outbox: new Outbox(join(state, 'notifications', key), log),
      cluster,
      lanes: new Map<string, Lane>(),
    };
    mailbox.cluster = cluster;
    this.mailboxes.set(key, mailbox);
    return mailbox;
  }

  private logChange(
    { recipient, failure, waiting, delivered }: Delivery,
    last: Delivery | undefined,
  ): void {
    const { log } = this.options;
    const { name } = recipient.cluster;
    if (failure === undefined) {
      if (last?.failure)
        log.info(`${name}: ${counted(delivered, 'notification')} reached ${recipient.field}.`);
    } else if (failure.error.message !== last?.failure?.error.message) {
      const { message, next, code } = failure.error;
      log.warn(
        `${name}: notification "${waiting[0]?.event.kind ?? ''}": ${message} It is kept, and sent later. ${next} [${code}]`,
      );
    }
  }

  private async record(mailbox: Mailbox): Promise<void> {
    const { cluster, outbox } = mailbox;
    const config = this.options.configuration.find(cluster.key);
    if (config === undefined || cluster.unread) return;
    const all = lastDeliveries(mailbox);
    const known = all.filter((one) => one !== undefined);
    // A recipient that has not responded yet may still have messages waiting.
    if (known.length < all.length && !known.some(({ failure }) => failure)) return;
    const recording = this.recorder.record(config, outbox.folder, known);
    // A backup folder that does not respond must not keep the agent from stopping.
    await withLinkedSignal(this.options.signal, (signal) =>
      untilCancelled(recording, withTimeLimit(signal, RECORD_TIMEOUT_MS)),
    ).catch(() => undefined);
  }
}

/** One for each recipient; undefined before its first delivery has ended. */
function lastDeliveries({ cluster, lanes }: Mailbox): (Delivery | undefined)[] {
  return distinct(recipientsOf(cluster)).map(({ id }) => lanes.get(id)?.last);
}
