import type { SystemDefinition } from '../ports';
import { editConfig } from './edit';
import type { ClusterConfig } from './parse';

/** An object with settings turns dumps on too. */
export function areDumpsOn({ connection }: Pick<ClusterConfig, 'connection'>): boolean {
  return Boolean(connection['databases']);
}

/** Returns the text of a configuration in which a cluster's databases are dumped. */
export function withDumpsOn(text: string, config: Pick<ClusterConfig, 'name' | 'connection'>) {
  return areDumpsOn(config) ? text : editConfig(text, ['clusters', config.name, 'databases'], true);
}

/** Returns the text of a configuration in which a cluster is rehearsed each week. */
export function withWeeklyRehearsal(text: string, name: string): string {
  return editConfig(text, ['clusters', name, 'policy', 'rehearse'], { every: '1w' });
}

/** Returns what a cluster needs for its dumps besides the field `databases`, as a sentence. */
export function dumpsObstacle(
  { connection }: Pick<ClusterConfig, 'connection'>,
  { capabilities }: SystemDefinition,
): string | undefined {
  if (capabilities.databases?.needsIncremental !== true || connection['incremental'])
    return undefined;
  return 'Database backups need incremental backups. Add "incremental": true to the cluster in the configuration.';
}
