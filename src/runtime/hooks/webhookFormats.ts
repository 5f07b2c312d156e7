import type { AgentEvent } from '../../core/agent/ports';
import { withoutRepeatedError } from '../../core/agent/verdictTracker';
import { verdictHeadline } from '../../core/verdict/verdictReport';
import type { EventKind, Webhook } from '../../core/config/hooks';
import { commandText } from '../../core/fixAction';
import { defined } from '../../core/util/defined';
import { VERSION } from '../../core/version';
import { chatBlock, messageText, printable } from '../../text/escape';

export interface WebhookContent {
  body: string;
  contentType: string;
  headers?: Record<string, string>;
}

/** The hosts of Power Automate, which runs the workflows of Teams, and of Azure Logic Apps, which did before. */
const WORKFLOW_HOST =
  /(^|\.)(logic\.azure\.(com|us|cn)|api\.(powerplatform|powerautomate)\.com|powerplatform\.microsoft\.us)$/;

/** Returns what a webhook gets for an event. The formats are a documented interface (docs/reference/events.md). */
export function webhookContent(
  event: AgentEvent,
  format: Webhook['format'],
  hostname = '',
): WebhookContent {
  if (format === 'ntfy') return ntfyContent(event);
  const data = format === 'slack' ? slackMessage(event) : jsonMessage(event);
  // A workflow that a user has built on these hosts may read the other fields.
  const card = WORKFLOW_HOST.test(hostname) && teamsMessage(event);
  return { body: JSON.stringify({ ...data, ...card }), contentType: 'application/json' };
}

function jsonMessage(event: AgentEvent) {
  const { kind, cluster, at, text, schedule, backupId, incomplete, error, verdict, solves } = event;
  const { system, machine, since } = event;
  const next = nextStepOf(event);
  return {
    event: kind,
    cluster,
    ...defined({ system, machine }),
    at,
    text: messageText(text),
    ...defined({ next: next && messageText(next) }),
    ...defined({ since, solves, schedule, backupId, incomplete: incomplete?.map(messageText) }),
    ...(error !== undefined && {
      error: {
        code: error.code,
        message: messageText(error.message),
        next: messageText(error.next),
      },
    }),
    ...(verdict !== undefined && {
      verdict: {
        ...verdict,
        reasons: verdict.reasons.map((reason) => ({
          code: reason.code,
          text: messageText(reason.text),
          next: messageText(reason.next),
        })),
      },
    }),
    version: VERSION,
  };
}

/** In ASCII, like the names of clusters, because ntfy gets its title in a header. */
const TITLES: Readonly<Record<EventKind, string>> = {
  before: 'backup starts',
  test: 'test notification',
  done: 'backup made',
  failed: 'backup failed',
  incomplete: 'backup incomplete',
  missed: 'backup overdue',
  damaged: 'backup damaged',
  vanished: 'backups vanished',
  verdictWorse: 'verdict got worse',
  checkFailed: 'verification failed',
  copyFailed: 'copy failed',
  copyLost: 'copy lost or damaged',
  rehearsalFailed: 'rehearsal failed',
  pruneFailed: 'pruning failed',
  hookFailed: 'hook failed',
  programGone: 'program of the agent deleted',
  recovered: 'problem solved',
};

function titleOf({ kind, schedule, since, verdict, hasOpenProblems }: AgentEvent): string {
  const isAtRisk = verdict !== undefined && verdict.state !== 'restorable';
  // The newest subject in an inbox must not read as if all were well.
  if (kind === 'recovered' && (isAtRisk || hasOpenProblems))
    return `${TITLES.recovered}, but another remains`;
  const title =
    kind === 'failed' && schedule === undefined ? 'the agent has a problem' : TITLES[kind];
  return since === undefined ? title : `${title} (since ${since.slice(0, 10)})`;
}

/** `shop (docker) on web1`. */
function sourceOf({ cluster, system, machine }: AgentEvent): string {
  return [cluster, system && `(${system})`, machine && `on ${machine}`].filter(Boolean).join(' ');
}

export function mailContent(event: AgentEvent): { subject: string; text: string } {
  return {
    subject: `[Cluster Backup] ${sourceOf(event)}: ${titleOf(event)}`,
    text: `${readableText(event).replaceAll('\n', '\n\n')}\n`,
  };
}

/** Uses only `text`, which all Slack-compatible services show. */
function slackMessage(event: AgentEvent) {
  const text = `\`${event.cluster}\`: ${titleOf(event)}\n${chatBlock(readableText(event))}`;
  return { text, unfurl_links: false, unfurl_media: false };
}

/**
 * A workflow of Teams accepts any body, but shows only the Adaptive Cards in `attachments`. Unlike a TextBlock, a TextRun
 * has no Markdown, so text from outside can't add a link.
 */
function teamsMessage(event: AgentEvent) {
  const paragraph = (text: string, style?: object) => ({
    type: 'RichTextBlock',
    inlines: [{ type: 'TextRun', text, ...style }],
  });
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.2',
    body: [
      paragraph(`${event.cluster}: ${titleOf(event)}`, { weight: 'Bolder' }),
      ...readableText(event)
        .split('\n')
        .map((line) => paragraph(line)),
    ],
  };
  const contentType = 'application/vnd.microsoft.card.adaptive';
  return { type: 'message', attachments: [{ contentType, contentUrl: null, content }] };
}

/** Follows https://docs.ntfy.sh/publish/. The first tag is shown as an emoji. */
function ntfyContent(event: AgentEvent): WebhookContent {
  const { kind, cluster } = event;
  const [priority, emoji] = ntfyUrgency(event);
  return {
    body: readableText(event),
    contentType: 'text/plain; charset=utf-8',
    headers: { title: `${cluster}: ${titleOf(event)}`, priority, tags: `${emoji},${kind}` },
  };
}

function ntfyUrgency({ kind, verdict }: AgentEvent): [priority: string, emoji: string] {
  if (kind === 'before' || kind === 'done') return ['low', 'floppy_disk'];
  if (kind === 'test' || kind === 'recovered') return ['default', 'white_check_mark'];
  return verdict?.state === 'notRestorable' ? ['urgent', 'rotating_light'] : ['high', 'warning'];
}

/**
 * Each line has its own limit, so that a long error never hides the next step. Together they stay below Discord's 2,000
 * characters, and the 4,096 bytes above which ntfy makes a message an attachment.
 */
function readableText(event: AgentEvent): string {
  const { text, happened = text, at } = event;
  const verdict = event.verdict && withoutRepeatedError(event.verdict, event);
  const reasons = verdict?.reasons.map((reason) => reason.text).filter(Boolean) ?? [];
  const next = nextStepOf(event);
  const lines = [
    shortened(happened, 750),
    verdict && shortened(['Verdict:', verdictHeadline(verdict), ...reasons].join(' '), 500),
    next && shortened(`Next: ${next}`, 400),
    `Time: ${at}`,
    shortened(`Cluster: ${sourceOf(event)}`, 150),
  ];
  return lines.filter(Boolean).join('\n');
}

const GOOD_NEWS: readonly EventKind[] = ['before', 'test', 'done', 'recovered'];

/** The error's own step comes first, because the verdict's would fail for the same reason. */
export function nextStepOf({ kind, cluster, error, verdict }: AgentEvent): string | undefined {
  const status = commandText(['status', cluster, '--deep']);
  const general = GOOD_NEWS.includes(kind) ? undefined : `Run "${status}".`;
  return [error?.next, verdict?.reasons[0]?.next, general].find(Boolean);
}

function shortened(text: string, maxBytes: number): string {
  const line = printable(messageText(text).replace(/\s+/g, ' '));
  const { read } = new TextEncoder().encodeInto(line, new Uint8Array(maxBytes));
  return read === line.length ? line : `${line.slice(0, read)}…`;
}
