import assert from 'node:assert/strict';
import type { AgentEvent } from '../../../src/core/agent/ports';
import type { EventKind } from '../../../src/core/config/hooks';
import { hookEnvironment } from '../../../src/runtime/hooks/runHook';
import { webhookContent } from '../../../src/runtime/hooks/webhookFormats';
import { codeTable } from './markdown';

const EVENTS: Record<EventKind, string> = {
  failed: "A backup has failed, or the agent can't do its work",
  incomplete: 'A backup is incomplete',
  missed:
    'The newest backup is older than its schedule allows. Mail and chat get it only if `failed` has not said why',
  damaged: 'A verification has found a damaged backup',
  vanished: 'Something else has deleted backups from the backup folder',
  verdictWorse: 'The verdict got worse, or backups lack data or need other keys',
  checkFailed: 'A backup or copy could not be verified',
  copyFailed: 'Backups could not be copied to a location',
  copyLost: 'Copies were missing or damaged',
  rehearsalFailed: 'A rehearsal has failed',
  pruneFailed: 'Old backups could not be deleted, or the clock has jumped',
  hookFailed: 'The heartbeat, or a hook after a backup, has failed',
  programGone: "The agent's program was deleted",
  recovered: 'A problem is solved. If `on` names problems, it is one of these',
  test: 'You have sent a test',
  before: 'A scheduled backup starts. Only for hooks in `before`',
  done: 'A scheduled backup was made. Only for hooks in `after`',
};

const FIELDS = {
  event: 'One of the events above',
  cluster: "The cluster's name",
  system: 'The cluster type, such as `consul`',
  machine: 'The name of the machine that sends the event',
  at: 'The time, in ISO 8601',
  text: 'What happened, in up to 30,000 characters',
  next: 'What to do about it',
  since: 'If a problem is reported again: when it began',
  solves: 'With `recovered`: a list of the events of the solved problems',
  schedule: "The schedule's interval, such as `1d`, or `manual`",
  backupId: "The backup's ID",
  incomplete: 'A list of what the backup lacks',
  error: 'Has a [`code`](errors.md), `message` and `next`',
  verdict:
    'In notifications. Has `state`, `backupId`, `takenAt`, `ageSeconds`, and [`reasons`](reasons.md) with `code`, `text` and `next`',
  version: 'The version of Cluster Backup',
};

const VARIABLES = {
  CLUSTER_BACKUP_EVENT: FIELDS.event,
  CLUSTER_BACKUP_CLUSTER: FIELDS.cluster,
  CLUSTER_BACKUP_SYSTEM: FIELDS.system,
  CLUSTER_BACKUP_HOSTNAME: FIELDS.machine,
  CLUSTER_BACKUP_SCHEDULE: FIELDS.schedule,
  CLUSTER_BACKUP_BACKUP_ID: FIELDS.backupId,
  CLUSTER_BACKUP_ERROR_CODE: 'The [error code](errors.md)',
  CLUSTER_BACKUP_VERDICT: "In notifications: the verdict's [`state`](reasons.md)",
  CLUSTER_BACKUP_VERDICT_BACKUP_ID: 'In notifications: the backup to restore from',
  CLUSTER_BACKUP_SOLVES: `${FIELDS.solves}, separated by spaces`,
  CLUSTER_BACKUP_MESSAGE: FIELDS.text,
  CLUSTER_BACKUP_NEXT: FIELDS.next,
};

const EVENT_WITH_ALL_FIELDS: Required<AgentEvent> = {
  kind: 'failed',
  cluster: '',
  system: '',
  machine: '',
  at: '',
  text: '',
  happened: '',
  verdict: { state: 'unknown', reasons: [] },
  solves: [],
  hasOpenProblems: false,
  since: '',
  routing: { problem: '', except: [], isForNewRecipients: false },
  schedule: '',
  backupId: '',
  incomplete: [],
  error: { code: '', message: '', next: '' },
};

/** @throws if the program sends other fields or variables than the page describes */
export function eventsPage(): string {
  const fields = JSON.parse(webhookContent(EVENT_WITH_ALL_FIELDS, 'json').body) as object;
  const variables = hookEnvironment({}, new Set(), EVENT_WITH_ALL_FIELDS);
  assert.deepEqual(Object.keys(FIELDS), Object.keys(fields));
  assert.deepEqual(Object.keys(VARIABLES), Object.keys(variables));
  return `# Events

A [recipient](../notifications.md) gets all notifications, or only those in its \`on\`, such as \`"on": ["failed", "recovered"]\`. Hooks in \`after\` get \`done\`, \`incomplete\` and \`failed\`.

${codeTable('Event', EVENTS)}

## Fields of a webhook

A webhook gets a \`POST\` request with a JSON object. Fields that do not apply are left out.

${codeTable('Field', FIELDS)}

Any 2xx status is a success, and redirects are not followed. A \`token\` is sent as \`Authorization: Bearer\`, and a user and password in the address as basic authentication. For your own CA, set \`NODE_EXTRA_CA_CERTS=FILE\`.

A workflow of Microsoft Teams also gets \`type\` and \`attachments\`, with an Adaptive Card. It is recognized by its host, such as \`*.api.powerplatform.com\` or \`*.logic.azure.com\`.

With the format \`ntfy\`, a problem has the priority \`high\`, or \`urgent\` if the cluster is not restorable.

## Variables of a command

A command gets the agent's environment without secrets, and these variables. Variables that do not apply are empty. Up to 64 kB of its output are logged.

${codeTable('Variable', VARIABLES)}

## Delivery

A notification that does not arrive is sent again every minute, or by each \`agent --once\`. It is dropped and logged if you remove its recipient, if more than 100 are waiting, or if the recipient refuses it but accepts later notifications. A crash or a full disk can repeat a notification.

A heartbeat is a \`POST\`, or a \`GET\` after the status 404 or 405. It is not sent while the backup lacks data. If clusters of one configuration share an address, it is called only while all of them have their backup.
`;
}
