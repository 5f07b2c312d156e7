import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { THIS_MACHINE } from '../../../../src/runtime/cluster/clusterEntry';
import { restoreFile } from '../../../../src/vscode/restore/restoreFile';
import { showRecovery } from '../../../../src/vscode/recovery/recoveryPanel';
import { handlePlanRequest, shownPlanOf } from '../../../../src/vscode/restore/restorePlanPanel';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { type RunningVault, startVault } from '../../../programs/vault/server';
import {
  activatedServices,
  configure,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { expectError } from '../../../support/expectError';

describe('Restoring Vault in the editor @repeatable', function () {
  this.timeout(240_000);
  let services: Services;
  let source: RunningVault;
  let target: RunningVault;
  const file = (name: string) => join(workspaceFolder(), name);

  before(async () => {
    services = await activatedServices();
    [source, target] = await Promise.all([startVault(), startVault()]);
    await writeFile(file('source.snap'), await source.snapshot());
    await writeFile(file('token'), target.token, { mode: 0o600 });
    const safe = {
      system: 'vault',
      address: target.address,
      tokenFile: file('token'),
      backupFolder: './vault',
    };
    await configure(services, { clusters: { safe } });
  });
  after(async () => {
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
    await Promise.all([source.stop(), target.stop(), rm(file('source.snap')), rm(file('token'))]);
  });

  async function confirmPlanWith(line: string): Promise<void> {
    await until(line, () =>
      shownPlanOf('safe')?.plan.items.some(({ title }) => title.startsWith(line)),
    );
    handlePlanRequest('safe', { type: 'restore', edit: shownPlanOf('safe')?.edit ?? 0 });
  }

  it('shows a second plan, and unseals later if the user has no key yet', async () => {
    const [entry] = services.store.entries;
    assert.ok(entry);
    const ui = scriptedUi({ confirm: true, inputs: [undefined, ...source.keys] });
    services.ui = ui;
    await Promise.all([
      expectError(
        restoreFile(services, THIS_MACHINE, file('source.snap'), {}, { into: entry }),
        'hashicorpVault.restoreSealed',
      ),
      confirmPlanWith('The restore is not forced').then(() =>
        confirmPlanWith('The restore is forced'),
      ),
    ]);
    assert.match(ui.dialogs.at(-1) ?? '', /The restore is forced/);
    assert.match(
      JSON.stringify(shownPlanOf('safe')?.outcome),
      /"failed".*run “Recover Quorum or Unseal…”\."/,
    );

    const panel = await showRecovery(services, entry);
    const state = () => panel.page.shown.recovery?.state;
    assert.equal(state(), 'sealed');
    await panel.receive({ type: 'take', on: 'unseal' });
    assert.equal(state(), 'healthy');
    assert.equal((await target.sealStatus()).cluster_id, (await source.sealStatus()).cluster_id);
  });
});
