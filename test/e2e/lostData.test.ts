import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { IncrementalSite } from '../integration/incremental/support/incrementalSite';
import { decryption, twoBackups } from '../integration/incremental/support/upkeep';
import { useQuickResticKeys } from '../programs/storage/restic';
import { type Workbench, openWorkbench } from '../support/editor/workbench';

const VIEW = 'Clusters';

describe('A person whose repository has lost a file @repeatable', function () {
  this.timeout(300_000);
  useQuickResticKeys();
  let site: IncrementalSite;
  let workbench: Workbench;

  before(async () => {
    site = await IncrementalSite.make();
    const { place, ofSecond, target } = await twoBackups(site);
    await rm(join(place.folder, ofSecond.pack));
    const configuration = JSON.stringify({
      backupFolder: target.backupFolder,
      clusters: { prod: { system: 'swarm', host: site.cluster.host } },
    });
    workbench = await openWorkbench({ files: { 'cluster-backup.jsonc': configuration } });
    await workbench.openView('Cluster Backup');
  });
  after(async () => {
    await workbench.close();
    await site.remove();
  });

  it('sees that in the tree, and finds the damaged backup with a click', async () => {
    const row = await workbench.row(VIEW, /^Data missing/);
    await workbench.screenshotsInThemes('data-missing');
    await workbench.expand(VIEW, /^Backups/);
    await workbench.row(VIEW, /^Data may be missing/);
    await workbench.screenshot('data-missing-backups');
    await row.click();
    await workbench.answer(decryption.passphrase, { expect: 'assphrase' });
    await workbench.notification(/damaged/i);
    await workbench.row(VIEW, /^prodBackup damaged/);
  });
});
