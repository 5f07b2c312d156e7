import {
  type Hook,
  mailAddressSchema,
  mailServerSchema,
  webAddressSchema,
} from '../../core/config/hooks';
import { secretProblem, type SecretReference } from '../../core/config/secrets';
import type { Choice, InputQuestion } from '../dialog';

export interface RecipientQuestions {
  input: (question: InputQuestion) => Promise<string>;
  /** Returns a new reference, under which the value is stored if the recipient is added. */
  secret: (purpose: string, value: string) => Promise<SecretReference>;
}

export interface RecipientType extends Choice {
  ask: (questions: RecipientQuestions) => Promise<Hook>;
}

export const RECIPIENT_TYPES: readonly RecipientType[] = [
  {
    icon: 'pulse',
    label: 'Heartbeat',
    description: 'Healthchecks or Uptime Kuma; also notices a dead machine',
    async ask(questions) {
      const prompt = 'Enter the ping or push address of a check that only this cluster uses';
      return { heartbeat: await askAddress(questions, 'heartbeat', prompt) };
    },
  },
  { icon: 'mail', label: 'Mail', description: 'through an SMTP server', ask: askMail },
  {
    icon: 'comment-discussion',
    label: 'Slack',
    description: 'also Teams, Discord, Mattermost or Rocket.Chat',
    async ask(questions) {
      const prompt = 'Enter the address of an incoming webhook';
      return { webhook: await askAddress(questions, 'slack', prompt), format: 'slack' };
    },
  },
  { icon: 'device-mobile', label: 'ntfy', description: 'to a phone', ask: askNtfy },
  {
    icon: 'globe',
    label: 'Webhook',
    description: 'a POST request with JSON',
    ask: async (questions) => ({
      webhook: await askAddress(questions, 'webhook', 'Enter the address of the webhook'),
    }),
  },
];

/** Anyone who has such an address can send to it, so it is a secret. */
async function askAddress({ input, secret }: RecipientQuestions, purpose: string, prompt: string) {
  const address = await input({
    id: `${purpose}Address`,
    kind: 'secret',
    prompt,
    placeholder: 'https://…',
    problemOf: (text) =>
      webAddressSchema.safeParse(text).success
        ? hiddenProblem(text)
        : 'Enter an address that starts with https:// or http://.',
  });
  return secret(purpose, address.trim());
}

async function askNtfy(questions: RecipientQuestions): Promise<Hook> {
  const prompt = 'Enter the address of the topic, like https://ntfy.sh/TOPIC';
  const webhook = await askAddress(questions, 'ntfy', prompt);
  const token = await questions.input({
    id: 'ntfyToken',
    kind: 'secret',
    prompt: 'Enter an access token, or nothing for a public topic',
    problemOf: hiddenProblem,
  });
  if (token === '') return { webhook, format: 'ntfy' };
  return { webhook, format: 'ntfy', token: await questions.secret('ntfyToken', token) };
}

async function askMail({ input, secret }: RecipientQuestions): Promise<Hook> {
  const mail = await input({
    id: 'mailTo',
    prompt: 'Enter the mail address to send to',
    problemOf: mailProblem,
  });
  const host = await input({
    id: 'mailServer',
    prompt: 'Enter the SMTP server, like smtp.example.com:587',
    problemOf: (text) =>
      mailServerSchema.safeParse(serverAddress(text)).success
        ? undefined
        : 'Enter only a host and a port.',
  });
  const user = await input({ id: 'mailUser', prompt: 'Enter the user, or nothing for no login' });
  const passwordQuestion: InputQuestion = {
    id: 'mailPassword',
    kind: 'secret',
    prompt: `Enter the password of ${user}`,
    problemOf: (text) => (text === '' ? 'Enter the password.' : hiddenProblem(text)),
  };
  const password = user === '' ? undefined : await secret('mail', await input(passwordQuestion));
  const from = await input({
    id: 'mailFrom',
    prompt: 'Enter the mail address of the sender',
    proposed: mailProblem(user) === undefined ? user : mail,
    problemOf: mailProblem,
  });
  return { mail, from, server: serverAddress(host), ...(password && { user, password }) };
}

const serverAddress = (typed: string) => (typed.includes('://') ? typed : `smtp://${typed}`);

function mailProblem(text: string): string | undefined {
  if (mailAddressSchema.safeParse(text).success) return undefined;
  return 'Enter one mail address, like ops@example.com.';
}

function hiddenProblem(text: string): string | undefined {
  const problem = secretProblem(text);
  return problem && `Your input ${problem}.`;
}
