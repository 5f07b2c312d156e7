import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { commands } from '../../../../src/ids';
import { BackupDocument } from '../../../../src/vscode/contents/backupDocument';
import { showObjectActions } from '../../../../src/vscode/contents/browseContents';
import { compareBackup } from '../../../../src/vscode/contents/compareBackups';
import { restorableObjects } from '../../../../src/vscode/documents/comparisonTabs';
import { handlePlanRequest, shownPlanOf } from '../../../../src/vscode/restore/restorePlanPanel';
import { restoreThis } from '../../../../src/vscode/restore/restoreThis';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { type RunningConsul, startConsul } from '../../../programs/consul/server';
import {
  activatedServices,
  configure,
  scriptedUi,
  unconfigure,
  until,
} from '../../../support/editor/hostServices';

const MANAGEMENT = 'f0f0f0f0-0000-4000-8000-000000000001';
const ACCESSORS = [1, 2].map((last) => `a0a0a0a0-0000-4000-8000-00000000000${last}`);

describe('Deleted tokens of Consul', function () {
  this.timeout(120_000);
  let services: Services;
  let consul: RunningConsul;
  const entry = () => {
    const [found] = services.store.entries;
    assert.ok(found);
    return found;
  };

  before(async () => {
    services = await activatedServices();
    consul = await startConsul({ acl: { masterToken: MANAGEMENT } });
    for (const AccessorID of ACCESSORS)
      await consul.request('PUT', '/v1/acl/token', { body: JSON.stringify({ AccessorID }) });
    const tokenFile = join(consul.folder, 'token');
    await writeFile(tokenFile, MANAGEMENT, { mode: 0o600 });
    const prod = { system: 'consul', address: consul.address, tokenFile, backupFolder: './vault' };
    await configure(services, { clusters: { prod } });
    services.ui = scriptedUi({ picks: ['Label', 'Back Up Now'], inputs: ['before'] });
    await vscode.commands.executeCommand(commands.backUpWithOptions, { entry: entry() });
    for (const accessor of ACCESSORS) await consul.request('DELETE', `/v1/acl/token/${accessor}`);
  });
  after(async () => {
    await unconfigure(services);
    await consul.stop();
  });
  afterEach(async () => {
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
  });

  it('are not offered all at once in a comparison', async () => {
    services.ui = scriptedUi({ picks: ['prod now'] });
    await compareBackup(services, { entry: entry(), backup: entry().backups.at(-1) } as never);
    await until('the list', () => restorableObjects(services).length > 0);
    let labels: string[] = [];
    services.ui.pick = async (items) => {
      labels = (await items).map(({ label }) => label);
      throw new Error('Closed.');
    };
    await assert.rejects(restoreThis(services));
    assert.deepEqual(
      labels,
      ACCESSORS.map((accessor) => `acl/token/${accessor}`),
    );
  });

  it('come back from their row in a backup', async () => {
    const path = `acl/token/${ACCESSORS[0]}`;
    const file = vscode.Uri.file(entry().backups.at(-1)?.files[0].path ?? '');
    const document = new BackupDocument(file, services, 'clusterBackup.snapshot');
    await document.read();
    services.ui = scriptedUi({ picks: ['Restore Only This…'], confirm: true });
    const done = showObjectActions(services, document, { path, isFolder: false });
    await until('the plan', () => shownPlanOf('prod')?.state === 'planned');
    handlePlanRequest('prod', { type: 'restore', edit: 0 });
    await done.finally(() => document.dispose());
    assert.equal((await consul.request('GET', `/v1/${path}`)).status, 200);
  });
});
