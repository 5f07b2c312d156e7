import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ulid } from 'ulid';
import * as vscode from 'vscode';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { KNOWN_IDS_FOLDER } from '../../../../src/backupFolder/names';
import { writeUndelivered } from '../../../../src/backupFolder/undelivered';
import { commands } from '../../../../src/ids';
import type { Activity } from '../../../../src/core/operations/activity';
import { activityOwnerLabel } from '../../../../src/host/state/activityOwnerLabel';
import { verifyBackup } from '../../../../src/vscode/backup/verifyBackup';
import { ProblemNotifier } from '../../../../src/vscode/status/problemNotifier';
import type { Services } from '../../../../src/vscode/services';
import {
  activatedServices,
  scriptedUi,
  configure,
  unconfigure,
  until,
  workspaceFolder,
  activityLogOf,
} from '../../../support/editor/hostServices';
import { writeSampleBackup } from '../../../support/editor/folderBackups';

const HOUR = 3_600_000;
const origin = { kind: 'schedule', schedule: '1h' } as const;
const policy = { schedules: [{ interval: '1h', count: 3 }] };

describe('Notifications in a window @repeatable', () => {
  let services: Services;
  let count = 0;
  let name: string;
  let cluster: object;
  let focused: boolean;
  let memory: Map<string, unknown>;
  const made: ProblemNotifier[] = [];
  const backupFolder = () => join(workspaceFolder(), 'vault');
  const lay = (hours: number, check: 'ok' | 'damaged' = 'ok') =>
    writeSampleBackup(backupFolder(), name, {
      created: new Date(Date.now() - hours * HOUR),
      origin,
      check,
    });

  before(async () => {
    services = await activatedServices();
  });
  beforeEach(() => {
    // All tests share the activity log. With the same address, a new name would be a renamed cluster.
    name = `noticed${++count}`;
    cluster = {
      system: 'consul',
      address: `unix:///nobody/${name}.sock`,
      backupFolder: './vault',
      policy,
    };
    focused = true;
    memory = new Map();
  });
  afterEach(async () => {
    services.ui = editorUi;
    for (const notices of made.splice(0)) notices.dispose();
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
  });

  /** Creates the notifications of one window, and a mock user. Windows share the memento. */
  const open = (presses: string[] = [], settleMs = 0) => {
    const ui = scriptedUi({ presses });
    const memento = {
      get: (key: string, fallback: unknown) => memory.get(key) ?? fallback,
      update: (key: string, value: unknown) => Promise.resolve(memory.set(key, value)),
      keys: () => [...memory.keys()],
    } as unknown as vscode.Memento;
    const { store, policyStatus, runs } = services;
    const mine = { store, policyStatus, runs, ui, log: services.log };
    const notices = new ProblemNotifier(mine, memento, { settleMs, isFocused: () => focused });
    made.push(notices);
    return { ui, notices };
  };
  const ended = async (end: Pick<Activity, 'state' | 'error'>) => {
    const writer = await activityLogOf(services).start({
      kind: 'backup',
      cluster: name,
      by: activityOwnerLabel('agent'),
      scheduled: true,
    });
    writer.log('info', 'The cluster was asked.');
    await writer.finish(end);
    await services.store.refreshBackups();
  };
  const error = {
    code: 'http.unreachable',
    category: 'failed',
    message: 'Consul was not reached.',
    next: 'Check that it runs.',
  } as const;
  const codes = () =>
    services.store.entries.flatMap((e) =>
      services.policyStatus.of(e).lines.map(({ code }) => code),
    );

  it('report a failed run once, with a link to its log, and do not report the recovery', async () => {
    await lay(0);
    await configure(services, { clusters: { [name]: cluster } });
    const { ui, notices } = open(['Show Log']);
    await ended({ state: 'failed', error });
    await until('it is told', () => ui.told.length > 0);
    assert.match(ui.told.join(), /run failed.*Consul was not reached.*\[Try Again\] \[Show Log\]/);
    await until('its log is shown', () =>
      vscode.window.activeTextEditor?.document.getText().includes('The cluster was asked.'),
    );
    const first = services.runs.lastFinished(
      services.store.entries.find((one) => one.config.name === name) ?? assert.fail(),
    )?.id;
    const other = open();
    notices.check();
    other.notices.check();
    assert.equal(ui.told.length + other.ui.told.length, 1);
    await ended({ state: 'failed', error });
    await until(
      'the next try is known',
      () =>
        services.runs.lastFinished(
          services.store.entries.find((one) => one.config.name === name) ?? assert.fail(),
        )?.id !== first,
    );
    notices.check();
    assert.equal(ui.told.length + other.ui.told.length, 1, 'each try is told');
    // The status bar shows the failure too, until the next successful run.
    await until('it stands badly', () => codes().includes('failed'));
    await ended({ state: 'done' });
    await until('it stands well', () => !codes().includes('failed'));
    assert.equal(ui.told.length, 1);
    await ended({ state: 'failed', error });
    await until(
      'the next failure is told',
      () => ui.told.length === 2 || other.ui.told.length === 1,
    );
  });

  it('show an undelivered notification in the verdict, and a test that arrives', async () => {
    await lay(0);
    const notices = [{ command: [process.execPath, '--version'] }];
    await configure(services, { clusters: { [name]: { ...cluster, policy: { notices } } } });
    const at = new Date().toISOString();
    const waiting = { sender: 's', user: 'u', host: 'h', count: 1, fields: [], since: at, at };
    await writeUndelivered(join(backupFolder(), name), [waiting]);
    await until('the verdict shows it', () => codes().includes('undelivered'));
    await writeUndelivered(join(backupFolder(), name), []);
    await until('the reason is gone', () => !codes().includes('undelivered'));
    const ui = scriptedUi({ confirm: true });
    services.ui = ui;
    await vscode.commands.executeCommand(commands.testNotification, {
      entry: services.store.entries[0],
    });
    assert.match(ui.told.join(), /^The test notification reached \S+\. \[Details\]$/);
  });

  it('do not report a cancelled run or a manual run @once', async () => {
    await lay(0);
    await configure(services, { clusters: { [name]: cluster } });
    const { ui, notices } = open();
    await ended({ state: 'cancelled' });
    const writer = await activityLogOf(services).start({
      kind: 'backup',
      cluster: name,
      by: activityOwnerLabel('editor'),
    });
    await writer.finish({ state: 'failed', error });
    await services.store.refreshBackups();
    notices.check();
    assert.deepEqual(ui.told, []);
  });

  it('leave damage to the verification that has found it', async () => {
    await lay(0);
    await configure(services, { clusters: { [name]: cluster } });
    const entry = services.store.entries[0] ?? assert.fail();
    const backup = entry.backups[0] ?? assert.fail();
    const { path, manifest } = backup.files[0];
    await writeFile(path, Buffer.alloc(manifest.bytes));
    const { ui, notices } = open();
    await verifyBackup({ ...services, ui }, { entry, backup });
    await until('the damage', () => codes().includes('damaged'));
    notices.check();
    assert.equal(ui.told.length, 1, ui.told.join());
  });

  it('wait until the window has the focus', async () => {
    const damaged = await lay(0, 'damaged');
    focused = false;
    await configure(services, { clusters: { [name]: cluster } });
    const { ui, notices } = open();
    await until('it is damaged', () => codes().includes('damaged'));
    notices.check();
    assert.deepEqual(ui.told, []);
    focused = true;
    notices.check();
    assert.match(
      ui.told.join(),
      /: Not restorable · backup damaged\. \[Back Up Now\] \[Show Overview\]$/,
    );
    assert.deepEqual(memory.get('notices.told'), [`damaged:${damaged.id}`]);
  });

  it('report an overdue backup only after a delay', async () => {
    await lay(5);
    await configure(services, { clusters: { [name]: cluster } });
    await until('it is missed', () => codes().includes('overdue'));
    const patient = open([], 3_600_000);
    patient.notices.check();
    assert.deepEqual(patient.ui.told, []);
    const { ui, notices } = open([], 2_000);
    notices.check();
    assert.deepEqual(ui.told, []);
    await until('it is told without anything that happens', () => ui.told.length === 1);
    assert.match(ui.told.join(), /: At risk · backup overdue\. \[Back Up Now\]/);
  });

  it('report vanished backups once, with a button that accepts the loss', async () => {
    await lay(0);
    // What is left of a backup whose files were deleted.
    const ids = join(backupFolder(), KNOWN_IDS_FOLDER, name);
    await mkdir(ids, { recursive: true });
    await writeFile(join(ids, `.${ulid(Date.now() - HOUR)}`), '');
    await configure(services, { clusters: { [name]: cluster } });
    await until('the loss is seen', () => codes().includes('vanished'));
    const dialogs = (services.ui = scriptedUi({ confirm: true }));
    const { ui, notices } = open(['Acknowledge…']);
    notices.check();
    notices.check();
    await until('the loss is accepted', () => !codes().includes('vanished'));
    assert.deepEqual(ui.told, [
      `${name}: At risk · 1 backup vanished. [Acknowledge…] [Show Overview]`,
    ]);
    assert.match(dialogs.asked.join(), /Accept the loss of 1 backup/);
    assert.match((await readdir(ids)).join(), /^\.\w{26}\.acknowledged$/);
  });

  it('combine many problems into one message', async () => {
    const names = ['a', 'b', 'c'].map((letter) => `${name}${letter}`);
    for (const one of names) {
      await writeSampleBackup(backupFolder(), one, {
        created: new Date(),
        origin,
        check: 'damaged',
      });
    }
    await configure(services, { clusters: Object.fromEntries(names.map((n) => [n, cluster])) });
    await until('all are damaged', () => codes().filter((c) => c === 'damaged').length === 3);
    const { ui, notices } = open();
    notices.check();
    assert.equal(ui.told.length, 1);
    assert.match(ui.told.join(), /3 backup problems need attention/);
  });
});
