import { locationsOf } from '../copies/copyAddress';
import type { SystemDefinition } from '../ports';
import { defined } from '../util/defined';
import { encryptedNoun } from './encryptedFiles';
import type { ClusterConfig } from './parse';
import { addressOf, hookName } from './hookName';
import type { Hook } from './hooks';
import {
  ENCRYPTION_BINDING,
  HOOK_LISTS,
  type SecretNeed,
  secretReferenceSchema,
  WEBHOOK_BINDING,
} from './secrets';

const WEBHOOK_TITLES = { json: 'webhook', slack: 'Slack webhook', ntfy: 'ntfy topic' };

/** Every secret reference of a cluster's entry. */
export function secretNeeds(cluster: ClusterConfig, system: SystemDefinition): SecretNeed[] {
  const needs: SecretNeed[] = [];
  const address = system.secretBinding(cluster.connection);
  const add = (
    field: string,
    value: unknown,
    binding: string,
    title: string,
    passphrase?: Pick<SecretNeed, 'opens' | 'rule'>,
  ) => {
    const parsed = secretReferenceSchema.safeParse(value);
    if (!parsed.success) return;
    needs.push({
      field,
      reference: parsed.data,
      binding,
      file: cluster.file,
      title,
      ...passphrase,
    });
  };
  for (const field of system.secretFields) {
    add(
      field,
      cluster.connection[field],
      address,
      `${field} of cluster "${cluster.name}" at ${address}`,
    );
  }
  const { encryption } = cluster;
  if (typeof encryption === 'object') {
    if ('passphrase' in encryption) {
      const locations = locationsOf(cluster);
      add(
        'encryption.passphrase',
        encryption.passphrase,
        ENCRYPTION_BINDING,
        `passphrase for ${encryptedNoun(system.capabilities)} of cluster "${cluster.name}"`,
        {
          opens: {
            backupFolder: cluster.backupFolder,
            cluster: cluster.name,
            ...(locations.length > 0 && { locations }),
          },
          ...defined({ rule: system.passphraseRule }),
        },
      );
    } else {
      add(
        'encryption.privateKeyPassphrase',
        encryption.privateKeyPassphrase,
        ENCRYPTION_BINDING,
        `passphrase of the private key for ${encryptedNoun(system.capabilities)} of cluster "${cluster.name}"`,
      );
    }
  }
  return needs;
}

/**
 * Returns the secrets of a policy's hooks and heartbeat. They are separate from the other secrets, so that no backup
 * waits for them and a manual backup never prompts for them.
 */
export function webhookNeeds({
  name,
  file,
  policy,
}: Pick<ClusterConfig, 'name' | 'file' | 'policy'>) {
  const listed = HOOK_LISTS.flatMap((list) =>
    (policy?.[list] ?? []).flatMap((hook, index) =>
      Object.values(hookNeeds(hook, `policy.${list}.${index}`, name, file)),
    ),
  );
  const heartbeat = policy?.heartbeat;
  if (heartbeat === undefined) return listed;
  return [...listed, ...Object.values(hookNeeds({ heartbeat }, 'policy', name, file))];
}

/** Returns the secrets that a hook needs. @param field of the hook, e.g. `policy.after.0` */
export function hookNeeds(
  hook: Hook,
  field: string,
  cluster: string,
  file: string | undefined,
): { address?: SecretNeed; token?: SecretNeed; password?: SecretNeed } {
  if ('command' in hook) return {};
  if ('mail' in hook) {
    const { password: reference, server } = hook;
    if (reference === undefined) return {};
    const title = `mail password of cluster "${cluster}" at ${server}`;
    return { password: { field: `${field}.password`, reference, binding: server, file, title } };
  }
  const webhook = addressOf(hook);
  const kind = 'webhook' in hook ? 'webhook' : 'heartbeat';
  const service = 'webhook' in hook ? WEBHOOK_TITLES[hook.format ?? 'json'] : kind;
  const token = 'webhook' in hook ? hook.token : undefined;
  const isPlain = typeof webhook === 'string';
  const target = isPlain ? new URL(webhook).origin : JSON.stringify(webhook);
  return {
    ...(!isPlain && {
      address: {
        field: `${field}.${kind}`,
        reference: webhook,
        binding: WEBHOOK_BINDING,
        file,
        title: `address of the ${service} "${hookName(hook)}" of cluster "${cluster}"`,
      },
    }),
    ...(token && {
      token: {
        field: `${field}.token`,
        reference: token,
        binding: `${WEBHOOK_BINDING} ${target}`,
        file,
        title: `token of a webhook of cluster "${cluster}" at ${target}`,
      },
    }),
  };
}
