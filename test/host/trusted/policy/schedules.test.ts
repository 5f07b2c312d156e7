import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import { backupDueOf } from '../../../../src/core/schedule/backupDue';
import { settings } from '../../../../src/ids';
import { type RunningConsul, startConsul } from '../../../programs/consul/server';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import {
  activatedServices,
  scriptedUi,
  configure,
  unconfigure,
  until,
  activityLogOf,
} from '../../../support/editor/hostServices';

const LONG = 150_000;
const EACH = [{ interval: '3s', count: 2 }];

describe('Schedules that the editor runs itself @repeatable', function () {
  this.timeout(600_000);
  let services: Services;
  let consul: RunningConsul;
  const turn = async (on: boolean | undefined) => {
    const section = 'clusterBackup.schedules';
    const key = 'run';
    assert.equal(`${section}.${key}`, settings.runSchedules);
    await vscode.workspace
      .getConfiguration(section)
      .update(key, on, vscode.ConfigurationTarget.Global);
  };
  const cluster = (fields: Record<string, unknown> = {}) => ({
    system: 'consul',
    address: consul.address,
    backupFolder: './vault',
    policy: { schedules: EACH },
    ...fields,
  });
  const made = () =>
    (services.store.entries[0]?.backups ?? []).filter(({ scheduled }) => scheduled);
  const missedTwo = () => {
    const due = backupDueOf({ schedules: EACH }, '', made(), new Date());
    return due?.missedSince !== undefined && due.since > due.missedSince;
  };

  before(async () => {
    services = await activatedServices();
    consul = await startConsul();
  });
  after(() => consul.stop());
  afterEach(async () => {
    await turn(undefined);
    await until('the agent has ended', () => !services.schedules.isRunning, LONG);
    services.ui = editorUi;
    await unconfigure(services);
  });

  it('are off until the setting is on, and stop when it goes off', async () => {
    await configure(services, { clusters: { timed: cluster() } });
    assert.equal(services.schedules.isRunning, false);
    assert.deepEqual(made(), []);

    await turn(true);
    await until('backups are made', () => made().length >= 2, LONG);
    const ids = new Set(made().map(({ id }) => id));
    // The policy deletes the older backups automatically.
    await until('later ones take their place', () => !made().some((b) => ids.has(b.id)), LONG);
    assert.ok(made().length <= 3, String(made().length));
    assert.ok(made().every(({ files: [{ manifest }] }) => manifest.origin.schedule === '3s'));
    const activities = await activityLogOf(services).list();
    const scheduled = activities.filter((a) => a.cluster === 'timed' && a.scheduled === true);
    assert.ok(scheduled.some(({ kind }) => kind === 'backup'));
    assert.ok(scheduled.some(({ kind }) => kind === 'prune'));
    assert.ok(scheduled.every(({ by }) => by.endsWith('(editor)')));

    await turn(false);
    await until('the agent has ended', () => !services.schedules.isRunning, LONG);
    assert.equal(services.schedules.state, undefined);
    const ended = await activityLogOf(services).list();
    assert.deepEqual(
      ended.filter(({ state }) => state === 'running'),
      [],
    );
    // A running schedule would have started and logged a backup at the first of these times.
    await until('two planned moments have gone by without a backup', missedTwo, LONG);
    const later = await activityLogOf(services).list();
    assert.deepEqual(
      later.map(({ id }) => id),
      ended.map(({ id }) => id),
    );
  });

  it('never prompt, and report a missing secret once with a button to enter it', async () => {
    const encryption = { passphrase: { secret: `timed.${Date.now()}` } };
    const ui = scriptedUi({
      presses: ['Enter Secret…'],
      inputs: ['correct horse battery', 'correct horse battery'],
    });
    services.ui = ui;
    await configure(services, { clusters: { locked: cluster({ encryption }) } });
    await turn(true);
    await until('it is entered, and a backup made with it', () => made().length > 0, LONG);
    const asked = ui.told.filter((text) => text.includes('[Enter Secret…]'));
    assert.equal(asked.length, 1, ui.told.join('\n'));
    assert.match(asked.join(), /Schedules of locked can't run: The passphrase/);
    assert.equal(made()[0]?.files[0].manifest.encryption.kind, 'passphrase');
  });
});
