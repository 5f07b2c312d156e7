// The rows of a summary that say which cluster it is: its name and its connection.
import type { ClusterConfig } from '../../../core/config/parse';
import { secretReferenceSchema } from '../../../core/config/secrets';
import type { SystemDefinition } from '../../../core/ports';
import type { SetupCaller } from '../caller';
import type { Proposal } from '../proposal';
import { ROW_STEP, type SummaryRow } from '../summary';
import { askNewConnection } from './askNewConnection';
import { askNewName } from './askPlace';
import type { Revision } from './revision';

export function namedRow<P extends Proposal>(
  name: string,
  change: () => Promise<P>,
): SummaryRow<P> {
  return { label: 'Name', icon: 'tag', value: name, change };
}

export function connectedRow<P extends Proposal>(
  system: SystemDefinition,
  { connection }: ClusterConfig,
  change: () => Promise<P>,
): SummaryRow<P> {
  const logins = system.secretFields.flatMap((field) => {
    const reference = secretReferenceSchema.safeParse(connection[field]).data;
    if (reference === undefined) return [];
    return 'env' in reference ? `${field} from ${reference.env}` : `${field} as entered`;
  });
  const value = [system.secretBinding(connection), ...logins].join(', ');
  return { label: 'Connection', icon: 'plug', value, change };
}

/** Returns both rows for a cluster that is in the configuration. */
export function identityRows(caller: SetupCaller, revision: Revision, config: ClusterConfig) {
  const { name, newName = name, system } = revision;
  return [
    namedRow(newName, () => askNewName(caller, revision, config, ROW_STEP)),
    connectedRow(system, config, () => askNewConnection(caller, revision, config)),
  ];
}
