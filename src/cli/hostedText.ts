import type { HostedBackup } from '../core/model';
import type { Capabilities } from '../core/ports';
import { hostedState } from '../sheets/hosted';
import type { Cli } from './cli';

type Abilities = NonNullable<Capabilities['hosted']>;

/** Says that the platform has made one and keeps it. */
export function tellHosted(
  { out }: Cli,
  cluster: string,
  backup: HostedBackup,
  { fetch: isFetched = false, covers }: Partial<Abilities> = {},
): void {
  out.document({ hosted: backup });
  if (out.options.quiet) {
    out.text(`${backup.id}\n`);
    return;
  }
  const facts = [backup.id, hostedState(backup).word, backup.group, backup.where];
  out.text(`Backed up "${cluster}": ${facts.filter((fact) => fact !== undefined).join(', ')}\n`);
  if (backup.name !== backup.id) out.text(`${backup.name}\n`);
  for (const [name, value] of backup.facts) if (name === 'Note') out.note(`Note: ${value}`);
  if (covers !== undefined) out.note(`Covers: ${covers}`);
  if (!isFetched) {
    out.note('The backup is stored on the platform.');
  } else if (backup.fetch === true) {
    out.note(
      `To download the backup to the vault, run "cluster-backup hosted download ${cluster} ${backup.id}".`,
    );
  } else if (backup.fetch !== undefined) {
    out.note(`The backup can't be downloaded to the vault: ${backup.fetch}`);
  }
}
