import assert from 'node:assert/strict';
import { join } from 'node:path';
import {
  closeSearch,
  openSearchResult,
  searchBackups,
} from '../../../../src/vscode/history/searchBackups';
import { SearchResults } from '../../../../src/vscode/history/searchRows';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { removeFolder } from '../../../programs/folders';
import {
  activatedServices,
  configure,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { keysContent, writeBackupOfDay } from '../../../support/snapshots/inBackupFolder';

const OLD = 'the old passphrase';
const NEW = 'the new passphrase';

describe('A search in all backups @repeatable', function () {
  this.timeout(120_000);
  let services: Services;
  let backupFolder: string;
  const search = (cluster: string) => {
    services.ui = scriptedUi({ picks: ['Paths and Values'], typed: ['db.internal'] });
    const entry = services.store.entries.find(({ config }) => config.name === cluster);
    return searchBackups(services, { entry: entry ?? assert.fail() });
  };

  before(async () => {
    services = await activatedServices();
    backupFolder = join(workspaceFolder(), 'searched');
    for (const [at, passphrase] of [OLD, NEW].entries()) {
      const content = await keysContent({ url: `db.internal/${at}` });
      await writeBackupOfDay([backupFolder, 'locked'], at + 1, content, { passphrase });
      await writeBackupOfDay([backupFolder, 'plain'], at + 1, content);
    }
    const cluster = {
      system: 'consul',
      address: `unix://${join(backupFolder, 'none.sock')}`,
      backupFolder,
    };
    await configure(services, { clusters: { locked: cluster, plain: cluster } });
    await until('the backups', () => services.store.entries.every((e) => e.backups.length === 2));
  });
  after(async () => {
    services.ui = editorUi;
    await closeSearch();
    await unconfigure(services);
    await removeFolder(backupFolder);
  });

  it('asks again after a wrong passphrase, and keeps each passphrase that was right', async () => {
    const unlock = (results?: SearchResults) =>
      openSearchResult(services, results?.rows().at(-1)?.children?.()[0]);
    const locked = await search('locked');
    const ui = (services.ui = scriptedUi({ inputs: ['wrong', NEW, OLD] }));
    const half = await unlock(locked);
    assert.match(ui.asked.join(), /backup from \d Mar.*That passphrase was wrong/);
    assert.match(half?.summary() ?? '', /in 1 object.*are locked/);
    const all = await unlock(half);
    assert.deepEqual(all?.notSearched, []);
  });

  it('stops when it is cancelled, and keeps what it has found @once', async () => {
    const { prototype } = SearchResults;
    const original = Object.getOwnPropertyDescriptors(prototype);
    const cancelled: SearchResults[] = [];
    // The search waits for this call, so it can't end first.
    prototype.addMatches = function (this: SearchResults, ...found) {
      original.addMatches.value?.apply(this, found);
      cancelled.push(this);
      this.abort.abort();
    };
    try {
      await assert.rejects(search('plain'), { code: 'core.cancelled' });
    } finally {
      Object.defineProperty(prototype, 'addMatches', original.addMatches);
    }
    assert.match(cancelled[0]?.summary() ?? '', /was cancelled/);
    assert.equal(cancelled[0]?.rows()[0]?.children?.()[0]?.sheet.title, 'url');
  });
});
