// Not in hooks.ts, because the policy's page must not load zod.
import type { Heartbeat, Hook, Webhook } from './hooks';

export function addressOf(hook: Webhook | Heartbeat) {
  return 'webhook' in hook ? hook.webhook : hook.heartbeat;
}

/** Without a path or arguments, which may contain a secret. */
export function hookName(hook: Hook): string {
  if ('command' in hook) return hook.command[0] ?? '';
  if ('mail' in hook) return hook.mail;
  const address = addressOf(hook);
  if (typeof address === 'string') return new URL(address).origin;
  return 'env' in address ? address.env : address.secret;
}

const WEBHOOK_TITLES = { json: 'a webhook', slack: 'a Slack webhook', ntfy: 'an ntfy topic' };

/** Names a recipient in a sentence. The name of a secret would say nothing to people. */
export function recipientTitle(hook: Hook): string {
  if ('mail' in hook) return hook.mail;
  if ('command' in hook) return 'a command';
  return 'webhook' in hook ? WEBHOOK_TITLES[hook.format ?? 'json'] : 'a heartbeat';
}
