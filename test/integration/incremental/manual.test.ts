import assert from 'node:assert/strict';
import { join } from 'node:path';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { followExample } from '../../support/examples';
import { printedBlock } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { runPrinted } from '../cli/support/docsCommands';
import { outputSchemas } from '../cli/support/outputSchemas';
import { IncrementalSite } from './support/incrementalSite';

describe('The page "Back up large data" @repeatable', () => {
  let site: IncrementalSite;

  useQuickResticKeys();
  before(async () => (site = await IncrementalSite.make()));
  after(() => site.remove());

  it('shows how much a backup has added, and makes a consistent one', async () => {
    await site.inVolume('data', 'truncate -s 50MB file');
    await site.engine.docker('create', '-v', 'data:/data', 'shell:1', 'true');
    const at = new CliWorkspace(join(site.fixture.folder, 'cli'), { KEY: 'seven green lamps' });
    const encryption = { passphrase: { env: 'KEY' } };
    await at.configure({
      prod: { system: 'docker', host: site.engine.host, incremental: true, encryption },
    });
    await followExample('docs/incremental.md', 'cluster-backup backup prod', (command) =>
      runPrinted(at, [command]),
    );
    await runPrinted(at, [printedBlock('docs/incremental.md', 'Make consistent backups')]);
    const [newest] = outputSchemas.list.parse(await at.json(['list', 'prod'])).backups;
    assert.equal(newest?.manifest.mode, 'consistent');
  });
});
