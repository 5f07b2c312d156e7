import { posix } from 'node:path';
import { tableFormatsOf } from '../../core/model/tableFormats';
import { findPart } from '../../core/model/tablePaths';
import type { DecryptionSecrets, SnapshotReport } from '../../core/ports';
import { askWhereToSave, receiveFile } from '../commands/download';
import { runOperation } from '../commands/runOperation';
import type { ChosenSource } from './chosenSource';
import { withDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { notify } from '../ui/messages/notify';

const FORMAT_HINTS = {
  sql: 'the definition and the rows',
  csv: 'for a spreadsheet',
  json: 'one document a line',
};

/** Saves a table of a backup as a file of this machine. */
export async function saveTable(
  services: Services,
  { entry, source }: { entry: ClusterEntry; source: ChosenSource },
  report: Pick<SnapshotReport, 'databases' | 'tables'>,
  path: string,
): Promise<void> {
  const { ui } = services;
  const part = findPart(report, path);
  if (part === undefined) return;
  const name = posix.basename(path);
  const title = `Save ${name}`;
  const items = tableFormatsOf(part.dump, part).map((format) => ({
    label: format.toUpperCase(),
    description: FORMAT_HINTS[format],
    format,
  }));
  const { format } = await ui.pick(items, { title, placeHolder: 'Select a format' });
  const file = await askWhereToSave(ui, `${name}.${format}`, { title, saveLabel: 'Save' });
  const request = { source: source.ref, cluster: entry.config, path, format };
  const save = async (decryption: DecryptionSecrets) => {
    await receiveFile(file.fsPath, (to) =>
      runOperation(services, entry, title, 'saveTable', { ...request, decryption, to }),
    );
    const saved = `Saved ${posix.basename(file.path)}, not encrypted.`;
    notify(ui.info, saved, ['Open', 'vscode.open', file]);
  };
  await withDecryption(services, entry, source.name, source.configured, save);
}
