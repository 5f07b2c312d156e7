import { messageOf } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import { backupSourceOf } from '../../runtime/cluster/clusterEntry';
import { serverNameOf } from '../../sheets/databases';
import { chooseBackup, type ClusterArgument } from '../commands/choose';
import { filterOf } from '../commands/filters';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { backupName } from '../tree/backupItem';
import { hasDatabases } from '../store/backupFiles';
import { withProgress } from '../ui/progress';
import { progressAsText } from '../ui/progressText';
import { ClientTerminal } from './clientTerminal';

/** Until the terminal reports its own. */
const FIRST_SIZE = { columns: 80, rows: 24 };

/**
 * *Query Database in Backup…*: starts a temporary database from a backup, and shows its client in a terminal until that ends.
 *
 * @param known the secrets with which the backup's page has opened it
 */
export async function openDatabase(
  services: Services,
  argument?: ClusterArgument,
  known: DecryptionSecrets = {},
): Promise<void> {
  const filter = filterOf(hasDatabases, { text: 'No backup has the dump of a database.' });
  const chosen = await chooseBackup(services, argument, 'Select a backup', filter);
  const { entry, backup } = chosen;
  const [{ manifest, path }] = backup.files;
  const dumps = (manifest.databases ?? []).map((id) => ({
    icon: 'database',
    label: serverNameOf(id),
    description: id,
  }));
  const picked =
    dumps.length > 0 ? await services.ui.pick(dumps, { placeHolder: 'Select a dump' }) : undefined;
  const name = `${picked?.label ?? entry.config.name} (${backupName(backup)})`;
  const request = {
    source: backupSourceOf(entry, manifest.id),
    cluster: entry.config,
    dump: picked?.description,
    size: FIRST_SIZE,
  };

  const run = async (decryption: DecryptionSecrets) => {
    let onShown = (): void => undefined;
    const shown = new Promise<void>((resolve) => (onShown = resolve));
    const greeting = 'This is a temporary database. It is deleted when you close this terminal.';
    const terminal = new ClientTerminal(name, greeting, onShown);
    const { read, write } = terminal;
    try {
      const { running } = await withProgress(`Open ${name}`, async ({ signal, report }) => {
        const progress = progressAsText(report);
        const params = { ...request, decryption, read, write };
        const call = services.machines
          .of(entry)
          .call('openDatabase', params, { own: true, signal, progress });
        await Promise.race([call, shown]);
        return { running: call };
      });
      await running;
      terminal.dispose();
    } catch (error) {
      terminal.endWith(`${messageOf(error)} To continue, open the database again.`);
      throw error;
    }
  };
  const configured = await configuredDecryption(services, entry);
  await withDecryption(services, entry, path, { ...configured, ...known }, run);
}
