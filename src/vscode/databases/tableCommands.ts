import { partChoices } from '../../sheets/tableActions';
import { restoreFrom } from '../restore/restoreFrom';
import type { Services } from '../services';
import { choosePart, type PartArgument } from './choosePart';
import { saveTable } from '../restore/saveTable';

/** *Restore Table…* and *Restore Database…*. */
export async function restorePart(
  services: Services,
  argument: PartArgument | undefined,
  { isWhole = false } = {},
): Promise<void> {
  const { entry, source, database, table } = await choosePart(
    services,
    argument,
    'restore',
    isWhole,
  );
  const choices = partChoices((table ?? database).path);
  await restoreFrom(services, entry, source, { dryRun: false, choices });
}

/** *Save As…*. */
export async function chooseAndSaveTable(
  services: Services,
  argument?: PartArgument,
): Promise<void> {
  const { entry, source, table } = await choosePart(services, argument, 'save');
  if (table === undefined) return;
  const report = { tables: services.tables.of(entry)(table.backup) };
  await saveTable(services, { entry, source }, report, table.path);
}
