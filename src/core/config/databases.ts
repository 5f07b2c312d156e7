import { coreErrors } from '../errors';
import type { SystemDefinition } from '../ports';
import { editConfig } from './edit';
import type { ClusterConfig } from './parse';

export function canDumpDatabases({ schema }: SystemDefinition): boolean {
  return 'databases' in schema.shape;
}

/** @throws `core.unsupported` */
export function assertHasDatabases(system: SystemDefinition): void {
  if (canDumpDatabases(system)) return;
  throw coreErrors.unsupported({
    message: `Backups of ${system.title} contain no databases of applications.`,
    next: 'Choose a cluster that runs containers.',
  });
}

/** An object with settings turns dumps on too. */
export function areDumpsOn({ connection }: Pick<ClusterConfig, 'connection'>): boolean {
  return Boolean(connection['databases']);
}

/** Returns the text of a configuration in which a cluster's databases are dumped. */
export function withDumpsOn(text: string, config: Pick<ClusterConfig, 'name' | 'connection'>) {
  return areDumpsOn(config) ? text : editConfig(text, ['clusters', config.name, 'databases'], true);
}
