import assert from 'node:assert/strict';
import { join } from 'node:path';
import * as vscode from 'vscode';
import type { Services } from '../../../../src/vscode/services';
import { backupPicks } from '../../../../src/vscode/commands/choose';
import { backupItem } from '../../../../src/vscode/tree/backupItem';
import { clusterItem } from '../../../../src/vscode/tree/clusterItem';
import {
  activatedServices,
  configure,
  unconfigure,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { writeSampleBackup } from '../../../support/editor/folderBackups';

describe('An incomplete backup in the editor @repeatable', () => {
  let services: Services;
  const backupFolder = () => join(workspaceFolder(), 'vault');

  before(async () => {
    services = await activatedServices();
  });
  afterEach(async () => {
    await unconfigure(services);
  });

  it('shows a warning icon instead of the green check, and names what it lacks', async () => {
    const incomplete = ['volume/node1/data'];
    await writeSampleBackup(backupFolder(), 'prod', {
      created: new Date(),
      check: 'ok',
      incomplete,
    });
    await configure(services, {
      clusters: {
        prod: { system: 'consul', address: 'unix:///nobody/consul.sock', backupFolder: './vault' },
      },
    });
    await services.store.refreshBackups();
    const [entry] = services.store.entries;
    const backup = entry?.backups[0];
    assert(entry !== undefined && backup !== undefined);
    const item = backupItem({ kind: 'backup', entry, backup }, new Date());
    // The word must come first, because a narrow side bar cuts off the rest.
    assert(typeof item.label === 'string');
    assert.match(item.label, /^Incomplete: \d+ \w+ /);
    assert.doesNotMatch(String(item.description), /incomplete/);
    assert(item.iconPath instanceof vscode.ThemeIcon);
    assert.equal(item.iconPath.id, 'warning');
    assert(item.tooltip instanceof vscode.MarkdownString);
    assert.match(item.tooltip.value, /Incomplete.*volume\/node1\/data/);
    assert.match(item.accessibilityInformation?.label ?? '', /^Incomplete: Backup \d+ \w+ /);
    const row = clusterItem(
      { kind: 'cluster', entry },
      new Date(),
      services.policyStatus.of(entry),
    );
    assert.match(String(row.description), /^Backup incomplete/);
    const [pick] = backupPicks(entry);
    assert.equal(pick?.icon, 'warning');
    assert.match(pick.label, /^Incomplete: /);
  });
});
