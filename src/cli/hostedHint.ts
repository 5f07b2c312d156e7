import type { Cli } from './cli';

/**
 * Where backups are looked for that no vault holds: what the clusters keep on their platforms' side.
 *
 * @returns undefined where no cluster of the configuration does; it never fails
 */
export async function hostedHint(cli: Cli): Promise<string | undefined> {
  try {
    const { clusters } = await cli.configuration();
    const systems = await cli.services.systems();
    const hosting = systems.filter(({ capabilities }) => capabilities.storage === 'hosted');
    const [first, ...more] = clusters.filter(({ system }) =>
      hosting.some(({ id }) => id === system),
    );
    if (first === undefined) return undefined;
    const also = more.length === 0 ? '' : ` (also ${more.map(({ name }) => name).join(', ')})`;
    return `The platform stores the backups of "${first.name}"${also}. To see them, run "cluster-backup hosted list ${first.name}".`;
  } catch {
    return undefined;
  }
}
