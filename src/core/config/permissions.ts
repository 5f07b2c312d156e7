import { truncatedListText } from '../../text/figures';
import type { ClusterStatus } from '../model/model';
import type { Capabilities, SystemDefinition } from '../ports';

/** The fields of a cluster that give backups more access, by name. Those that run an image as root are off by default. */
export const PERMISSIONS = {
  relay: {
    action: 'allowRelay',
    title: 'Let a temporary service read the other nodes',
    question: 'Back up the other nodes through a relay?',
    effect:
      'A relay is a temporary service with root access to each node, to reach its volumes. With a drained manager, it opens one port on each node.',
    button: 'Allow Relay',
    gain: 'include the data of all nodes',
  },
  secretValues: {
    action: 'allowSecretValues',
    title: 'Allow backups to read secrets',
    question: 'Store the values of secrets?',
    effect: 'Encrypted backups read each secret in a running task that mounts it.',
    button: 'Store Values of Secrets',
    gain: 'include the values of secrets, if they are encrypted',
  },
  incremental: {
    action: 'allowIncremental',
    title: 'Turn on incremental backups',
    question: 'Make incremental backups?',
    effect:
      'Each node pulls restic’s image and runs it. A restore then needs restic too, so save the recovery sheet again.',
    button: 'Make Incremental Backups',
    gain: 'store only what has changed',
  },
} as const;

export type Permission = NonNullable<Capabilities['permissions']>[number];

export const PERMISSION_FIELDS = Object.keys(PERMISSIONS) as Permission[];

export function offersPermission({ capabilities }: SystemDefinition, field: Permission): boolean {
  return capabilities.permissions?.includes(field) === true;
}

/** Names the nodes that a new cluster reaches only through the relay. Undefined if there is nothing to ask. */
export function relayOfferText(
  system: SystemDefinition,
  fields: Readonly<Record<string, unknown>>,
  { unreachedNodes = [] }: Pick<ClusterStatus, 'unreachedNodes'> = {},
): string | undefined {
  if (!offersPermission(system, 'relay') || 'relay' in fields || unreachedNodes.length === 0)
    return undefined;
  return `Other nodes: ${truncatedListText(unreachedNodes)}.`;
}
