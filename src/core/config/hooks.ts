import * as z from 'zod';
import { interval } from './intervalField';
import { secretReferenceSchema } from './secrets';

/** The events of the hooks in `after`. Only `done` is a success. */
const AFTER_EVENTS = ['done', 'incomplete', 'failed'] as const;

/** The events of the hooks in `notices`. */
const NOTIFICATION_EVENTS = [
  'failed',
  'incomplete',
  'missed',
  'damaged',
  'vanished',
  'verdictWorse',
  'checkFailed',
  'copyFailed',
  'copyLost',
  'rehearsalFailed',
  'pruneFailed',
  'hookFailed',
  'programGone',
  'recovered',
] as const;

export const EVENT_KINDS = ['before', 'test', ...AFTER_EVENTS, ...NOTIFICATION_EVENTS] as const;
export type EventKind = (typeof EVENT_KINDS)[number];

const commandFields = {
  command: z
    .array(z.string().min(1))
    .min(1)
    .describe('Program and arguments. They are run without a shell.'),
  timeout: interval.optional().describe('Time limit. Default: 1m.'),
};

export const webAddressSchema = z.url({ protocol: /^https?$/ });

export const addressOrSecretSchema = z.union(
  [webAddressSchema, secretReferenceSchema],
  'Write an address, "https://…", or a reference to a secret: {"secret": "name"}',
);

/** Unlike `z.email`, it accepts `root@localhost`. */
export const mailAddressSchema = z
  .string()
  .regex(/^[^\s@,;:<>"()]+@[^\s@,;:<>"()]+$/, 'Write one mail address, like "ops@example.com"');

export const mailServerSchema = z
  .string()
  .refine(
    (text) => /^smtps?:\/\/[^\s@/?#]+$/.test(text) && URL.canParse(text),
    'Write "smtp://HOST:PORT" or "smtps://HOST:PORT", without a user or a password',
  );

const mailFields = {
  mail: mailAddressSchema.describe('Mail address to send to.'),
  server: mailServerSchema.describe(
    'Mail server: "smtp://HOST:587" for STARTTLS, or "smtps://HOST:465" for TLS.',
  ),
  from: mailAddressSchema.optional().describe('Address of the sender. Default: as in "mail".'),
  user: z.string().min(1).optional().describe('User at the mail server.'),
  password: secretReferenceSchema
    .optional()
    .describe('Password of the user. It is only sent with TLS, or to this machine.'),
  caFile: z
    .string()
    .min(1)
    .optional()
    .describe(
      'File with the certificate of a private CA, or the self-signed one of the mail server.',
    ),
  timeout: commandFields.timeout,
};

const webhookFields = {
  webhook: addressOrSecretSchema.describe(
    'Address to send a POST request to. If the address is secret, use a reference to a secret.',
  ),
  format: z
    .enum(['json', 'slack', 'ntfy'])
    .optional()
    .describe(
      'Format of the request. "slack" also suits Teams, Mattermost, Rocket.Chat and Discord. Default: json.',
    ),
  token: secretReferenceSchema
    .optional()
    .describe('Access token of the webhook. It is sent as "Authorization: Bearer".'),
  timeout: interval.optional().describe('Time limit for the response. Default: 1m.'),
};

function hookSchemaWith<Fields extends z.ZodRawShape>(fields: Fields) {
  return z
    .union(
      [
        z.strictObject({ ...commandFields, ...fields }),
        z.strictObject({ ...webhookFields, ...fields }),
      ],
      'Write {"command": ["program", "argument"]} or {"webhook": "https://…"}',
    )
    .describe('A command to run, or a webhook to call.');
}

function eventsField<Kind extends EventKind>(events: readonly Kind[]) {
  const names = events.map((event) => `"${event}"`).join(', ');
  return z
    .array(z.enum(events, `The events of this list of hooks are ${names}`))
    .min(1)
    .optional()
    .describe(`Events that the hook is called for: ${names}. Default: all.`);
}

export const beforeHookSchema = hookSchemaWith({});
export const afterHookSchema = hookSchemaWith({ on: eventsField(AFTER_EVENTS) });

const notificationFields = { on: eventsField(NOTIFICATION_EVENTS) };
const mailSchema = z
  .strictObject({ ...mailFields, ...notificationFields })
  .refine(
    ({ user, password }) => (user === undefined) === (password === undefined),
    'Write both "user" and "password", or neither',
  );
export const notificationHookSchema = z
  .union(
    [...hookSchemaWith(notificationFields).options, mailSchema],
    'Write {"command": ["program", "argument"]} or {"webhook": "https://…"} or {"mail": "ops@example.com", "server": "smtp://…"}',
  )
  .describe('A command to run, a webhook to call, or a mail to send.');

export type Mail = z.infer<typeof mailSchema>;
/** The field of a policy, as a hook. */
export interface Heartbeat {
  heartbeat: z.infer<typeof addressOrSecretSchema>;
  timeout?: undefined;
}
export type Hook = (z.infer<typeof beforeHookSchema> | Mail | Heartbeat) & {
  on?: readonly EventKind[] | undefined;
};
export type Webhook = Extract<Hook, { webhook: unknown }>;

export function isCalledFor({ on }: Hook, kind: EventKind): boolean {
  return on === undefined || on.includes(kind);
}

/** The hosts of Healthchecks and Dead Man's Snitch. */
const SWITCH_HOSTS = ['hc-ping.com', 'hchk.io', 'nosnch.in'];

/** Whether a known dead man's switch takes any request to this hook as a success. */
export function isSuccessPing(hook: Hook): boolean {
  if (!('webhook' in hook) || typeof hook.webhook !== 'string') return false;
  const { hostname, pathname } = new URL(hook.webhook);
  return SWITCH_HOSTS.includes(hostname) && !/\/(fail|log|start|[1-9]\d{0,2})\/?$/.test(pathname);
}
