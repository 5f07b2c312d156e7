import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { defined } from '../../../../src/core/util/defined';
import { backupOfFile } from '../../../../src/core/backups/backup';
import type { Operations } from '../../../../src/runtime/operations';
import { coreErrors, rewordError } from '../../../../src/core/errors';
import type { ContentsItem, HostedBackup } from '../../../../src/core/model/model';
import type { HostedRestorePlan, RemovePlan } from '../../../../src/core/model/plan';
import type { BackupPlan } from '../../../../src/core/ports';
import { commands } from '../../../../src/ids';
import { timeText } from '../../../../src/text/localTime';
import { openBackup } from '../../../../src/vscode/contents/openBackup';
import { restoreBackup } from '../../../../src/vscode/restore/restoreBackup';
import { pageTargetOf } from '../../../../src/vscode/documents/pageUri';
import { openHostedDocument, showHostedBackup } from '../../../../src/vscode/contents/hostedPanel';
import { handlePlanRequest, shownPlanOf } from '../../../../src/vscode/restore/restorePlanPanel';
import type { Services } from '../../../../src/vscode/services';
import { ClusterTree } from '../../../../src/vscode/tree/clusterTree';
import type { ClusterTreeNode } from '../../../../src/vscode/tree/nodes';
import { dismiss } from '../../../../src/vscode/ui/dismissal';
import type { Confirmation } from '../../../../src/vscode/ui/messages/dialog';
import { editorUi } from '../../../../src/vscode/ui/ui';
import {
  activatedServices,
  type Answers,
  configure,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { itemNode } from '../../../../src/vscode/tree/contentsNodes';
import { platformBackup } from '../../../support/editor/platformBackup';

type Fakes = { [M in keyof Operations]?: (params: Parameters<Operations[M]>[0]) => unknown };

const hoursAgo = (hours: number) => new Date(Date.now() - hours * 3_600_000).toISOString();

function hostedBackup(id: string, more: Partial<HostedBackup> = {}): HostedBackup {
  return {
    id,
    name: id,
    group: 'main',
    state: 'ready',
    stateText: 'CREATED',
    restore: true,
    automated: false,
    created: hoursAgo(2),
    where: 'main',
    facts: [['Commit', 'c0ffee']],
    ...more,
  };
}

const newest = hostedBackup('newest');
const going = hostedBackup('going', {
  created: hoursAgo(1),
  state: 'deleting',
  stateText: 'DELETING',
  restore: 'It is being deleted.',
  automated: true,
});
const feature = hostedBackup('feature-1', { group: 'feature/x', created: hoursAgo(30) });

const broken = hostedBackup('nightly-1', {
  group: undefined as never,
  state: 'failed',
  stateText: 'STATUS_ERROR',
  restore: 'It failed.',
  error: 'no leader',
  parts: [
    { name: 'marathon', state: 'failed', stateText: 'STATUS_ERROR', error: 'no leader' },
    { name: 'mesos', state: 'ready', stateText: 'STATUS_READY' },
  ],
  restores: [
    {
      state: 'ready',
      stateText: 'STATUS_READY',
      at: hoursAgo(5),
      parts: [{ name: 'marathon', state: 'ready', stateText: 'STATUS_READY' }],
    },
  ],
});

const target = (value: string) => ({
  answer: 'target',
  title: 'Environment to restore to',
  value,
  options: ['main', 'feature/x'].map((id) => ({ value: id, label: id })),
});

function restorePlan(more: Partial<HostedRestorePlan> = {}): HostedRestorePlan {
  const { choices = {} } = more;
  const to = choices.answers?.['target'] ?? 'main';
  return {
    cluster: 'shop',
    system: 'upsun',
    source: 'newest',
    backup: newest,
    items: [
      { severity: 'info', code: 'x.target', title: `Restore to ${to}`, questions: [target(to)] },
      {
        severity: 'warning',
        code: 'x.replaces',
        title: `All of ${to} is replaced`,
        destructive: true,
      },
    ],
    choices,
    possible: true,
    safetyBackup: true,
    fingerprint: 'x',
    ...more,
  };
}

describe('Backups on a platform, in the editor @repeatable', function () {
  this.timeout(180_000);
  let services: Services;
  let tree: ClusterTree;
  let call: Services['machines']['local']['call'];
  let fakes: Fakes;
  let clusters = 0;
  let called: { method: string; params: Record<string, unknown> }[];

  before(async () => {
    services = await activatedServices();
    call = services.machines.local.call.bind(services.machines.local);
  });

  beforeEach(async () => {
    called = [];
    fakes = {
      status: () => ({ health: 'healthy', servers: [], warnings: [] }),
      resume: () => [],
      listHosted: () => ({ backups: [going, newest, feature], warnings: [] }),
      planBackup: () => ({ items: [] }),
      backup: () => ({ hosted: newest }),
      planRestore: ({ choices, safetyBackup }) =>
        restorePlan({
          choices: choices ?? {},
          safetyBackup,
          ...defined({ safetyGroup: choices?.answers?.['target'] }),
        }),
      restore: () => ({ checks: [], hosted: newest, safetyBackup: 'before-1' }),
      planHostedRemove: () => ({
        backup: newest,
        items: [{ severity: 'warning', code: 'x.last', title: 'It is the newest of main' }],
      }),
      remove: () => undefined,
    };
    services.machines.local.call = ((method: keyof Operations, params: never, ...rest: never[]) => {
      const fake = fakes[method] as ((params: unknown) => unknown) | undefined;
      if (fake === undefined) return call(method, params, ...rest);
      called.push({ method, params });
      return new Promise<never>((resolve) => resolve(fake(params) as never));
    }) as Services['machines']['local']['call'];
    tree = new ClusterTree(
      services.store,
      services.contents,
      services.hosted,
      services.policyStatus,
    );
    // Each test uses a new cluster, so that nothing is cached from the previous one.
    const which = ++clusters;
    process.env['UPSUN_CLI_TOKEN'] = 'of the test';
    await configure(services, {
      clusters: {
        shop: {
          system: 'upsun',
          token: { env: 'UPSUN_CLI_TOKEN' },
          project: `project${which}`,
          apiAddress: 'http://127.0.0.1:1',
          authAddress: 'http://127.0.0.1:1',
        },
        masters: {
          system: 'dcos',
          address: `http://127.0.0.1:1/${which}`,
          backupFolder: './vault',
        },
      },
    });
  });
  afterEach(async () => {
    tree.dispose();
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
    services.machines.local.call = call;
  });

  const entry = (name = 'shop') => {
    const found = services.store.entries.find(({ config }) => config.name === name);
    assert.ok(found, `no cluster ${name}: ${JSON.stringify(services.store.problems)}`);
    return found;
  };
  const clusterNode = (name = 'shop'): ClusterTreeNode => {
    const node = tree
      .getChildren()
      .find((n) => n.kind === 'cluster' && n.entry.config.name === name);
    assert.ok(node);
    return node;
  };
  const group = (name = 'shop') => {
    const node = tree.getChildren(clusterNode(name)).find(({ kind }) => kind === 'backups');
    assert.ok(node);
    return node;
  };
  const listed = async (name = 'shop') => {
    tree.getChildren(group(name));
    // The first call may join a request for the verdict, which began before the test chose the response.
    await services.hosted.refresh(entry(name));
    await services.hosted.refresh(entry(name));
    return tree.getChildren(group(name));
  };
  const item = (node: ClusterTreeNode | undefined) => {
    assert.ok(node);
    return tree.getTreeItem(node);
  };
  const label = (node: ClusterTreeNode | undefined) => item(node).label as string;
  const ran = (method: string) => called.filter((one) => one.method === method);
  const run = async (command: string, answers: Answers, argument?: unknown) => {
    const ui = scriptedUi(answers);
    services.ui = ui;
    await vscode.commands.executeCommand(command, argument);
    return ui;
  };

  describe('in the tree', () => {
    it('are grouped by environment, with the age of the newest restorable backup', async () => {
      const rows = await listed();
      assert.deepEqual(
        rows.map(({ kind }) => kind),
        ['backupGroup', 'backupGroup'],
      );
      const [x, main] = rows;
      assert.match((item(group()).tooltip as vscode.MarkdownString).value, /not change your Git/);
      assert.deepEqual([item(x).label, item(main).label], ['feature/x', 'main']);
      assert.match(String(item(main).description), /^2 backups · 2 hours ago$/);
      assert.match(
        item(main).accessibilityInformation?.label ?? '',
        /^Environment main, 2 backups, 2 hours ago/,
      );
      assert.ok(main);
      const backups = tree.getChildren(main).map((node) => item(node));
      assert.deepEqual(
        backups.map(({ description }) => description),
        ['', 'default for restores'],
      );
      assert.deepEqual(
        backups.map(({ contextValue }) => contextValue),
        ['backup+platform', 'backup+platform+rehearsable+removable+restorable+unpinned'],
      );
      assert.equal(backups[1]?.command?.command, commands.openBackup);
      const { value } = backups[0]?.tooltip as vscode.MarkdownString;
      assert.match(value, /Being deleted/);
      assert.match(backups[0]?.label as string, /^Being deleted: \d+ \w+ /);
    });

    it('are the first heading, and the cluster row shows the age of the newest', async () => {
      const headings = tree
        .getChildren(clusterNode())
        .filter(({ kind }) => kind === 'group' || kind === 'backups');
      assert.deepEqual(headings.map(label), ['Backups', 'Services and Mounts']);
      await listed();
      const row = item(clusterNode());
      assert.match(row.accessibilityInformation?.label ?? '', /Restorable · 2 hours old/);
      assert.match(row.contextValue ?? '', /\+restores(\+|$)/);
      // Exports are stored there.
      assert.match((row.tooltip as vscode.MarkdownString).value, /Backup folder/);
    });

    it('share their heading with exports, which are labelled as exports and cannot be restored', () => {
      const manifest = { id: 'e1', label: 'weekly', cluster: 'masters', bytes: 10, file: 'e.gz' };
      const rest = {
        created: hoursAgo(1),
        encryption: { kind: 'none' },
        origin: { kind: 'manual' },
        system: {},
        sha256: { stored: '0'.repeat(64) },
      };
      const file = { manifest: { ...manifest, ...rest }, path: '/e.gz', state: 'present' };
      const row = item({
        kind: 'backup',
        entry: entry('masters'),
        backup: backupOfFile(file as never),
      });
      assert.equal(row.contextValue, 'backup+inside+present+removable+stored');
      assert.match(row.accessibilityInformation?.label ?? '', /^Export weekly/);
      assert.match((row.tooltip as vscode.MarkdownString).value, /^\*\*Export weekly/);
    });

    it('show why they failed, and what could not be listed', async () => {
      fakes.listHosted = () => ({ backups: [broken], warnings: ['staging could not be asked.'] });
      const rows = await listed('masters');
      assert.deepEqual(
        rows.map((node) => node.kind),
        ['warning', 'backup'],
      );
      assert.match((item(rows[1]).tooltip as vscode.MarkdownString).value, /no leader/);
    });

    it('are made and restored from the row of their environment', async () => {
      const [row] = await listed();
      assert.equal(item(row).contextValue, 'backups+restores');
      await run(commands.createBackup, {}, row);
      assert.equal(ran('backup')[0]?.params['on'], 'feature/x');
      await run(commands.planRestore, { picks: [/\d\d:\d\d/] }, row);
      assert.deepEqual(ran('planRestore')[0]?.params['source'], {
        kind: 'hosted',
        id: 'feature-1',
        group: 'feature/x',
      });
    });

    it('are not green while the platform fails', async () => {
      await listed('masters');
      fakes.listHosted = () => Promise.reject(coreErrors.unexpected({ message: 'No answer.' }));
      const { iconPath, description } = item((await listed('masters')).at(-1));
      assert.equal((iconPath as vscode.ThemeIcon).id, 'question');
      assert.match(String(description), /^as last seen/);
    });

    it('are split into pages of 200', async () => {
      const many = Array.from({ length: 450 }, (_, i) =>
        hostedBackup(`b${i}`, { created: hoursAgo(i) }),
      );
      fakes.listHosted = () => ({ backups: many, warnings: [] });
      const [main] = await listed();
      const newest = tree.getChildren(main);
      assert.equal(label(newest[10]), 'Older');
      const rows = tree.getChildren(newest[10]);
      assert.equal(rows.length, 202);
      assert.equal(tree.getChildren(rows[201]).length, 40);
    });
  });

  describe('when one is created', () => {
    const inactive = (agreed: boolean): BackupPlan => ({
      on: 'main',
      candidates: [
        { name: 'main', description: 'active' },
        { name: 'feature/x', description: 'inactive' },
      ],
      items: [
        {
          severity: agreed ? 'warning' : 'blocker',
          code: 'x.inactive',
          title: 'feature/x is inactive',
          questions: [
            {
              answer: 'activate',
              title: 'Activate it first?',
              options: [
                { value: 'yes', label: 'Yes' },
                { value: 'no', label: 'No' },
              ],
              action: 'Activate feature/x first',
            },
          ],
        },
      ],
    });

    it('use the selected environment, mode and answers, and have no label', async () => {
      fakes.planBackup = ({ on, answers }) =>
        on === 'feature/x'
          ? { ...inactive(answers?.['activate'] === 'yes'), on }
          : { ...inactive(true), items: [] };
      const ui = await run(
        commands.backUpWithOptions,
        {
          picks: ['Mode', '(live)', 'Environment', 'feature/x', 'Back Up Now'],
          decisions: ['Activate feature/x first', 'Back Up'],
        },
        { entry: entry() },
      );
      assert.ok(ui.asked.includes('Environment'), ui.asked.join());
      const [made] = ran('backup');
      assert.deepEqual(
        [made?.params['mode'], made?.params['on'], made?.params['answers'], made?.params['label']],
        ['live', 'feature/x', { activate: 'yes' }, undefined],
      );
      assert.match(
        ui.details.join(),
        /Backed up shop on the platform.*not in the backup folder.*main/,
      );
    });

    it('are not made if the question of the plan is cancelled @once', async () => {
      fakes.planBackup = () => ({ ...inactive(false), candidates: [] });
      const answers = { picks: ['Back Up Now'], decisions: [undefined] };
      await run(commands.backUpWithOptions, answers, { entry: entry() });
      assert.deepEqual(ran('backup'), []);
    });

    it('use the environment whose row the command was started on', async () => {
      const environment: ContentsItem = {
        id: 'environment/feature/x',
        kind: 'environment',
        name: 'feature/x',
        state: 'good',
        facts: [],
      };
      const node = itemNode(entry(), 'environments', environment);
      assert.match(item(node).contextValue ?? '', /takesBackup/);
      const ui = await run(commands.backUpHere, { picks: ['Back Up Now'] }, node);
      assert.equal(ran('backup')[0]?.params['on'], 'feature/x');
      assert.match(ui.told.join(), /Backed up feature\/x of shop/);
    });
  });

  describe('when one is restored', () => {
    // Does not use the editor's command, because a test can't reach the pages of the bundled code.
    const begin = (answers: Answers, dryRun = false) => {
      const ui = scriptedUi(answers);
      services.ui = ui;
      const done = restoreBackup(
        services,
        { entry: entry(), backup: platformBackup(newest) },
        { dryRun },
      );
      return { ui, done };
    };
    const page = () => shownPlanOf('shop');

    it('are restored with the plan and answers on the page, after a confirmation', async () => {
      const { ui, done } = begin({ confirm: true });
      await until('the page', () => page()?.state === 'planned');
      assert.equal(page()?.system, 'Upsun / Platform.sh');
      assert.match(page()?.covers ?? '', /not change your Git/);
      const choices = { answers: { target: 'feature/x' } };
      handlePlanRequest('shop', { type: 'choose', edit: 1, choices, safetyBackup: false });
      await until('the other plan', () => page()?.state === 'planned' && page()?.edit === 1);
      const { params: wish } = ran('planRestore').at(-1) ?? {};
      assert.deepEqual([wish?.['choices'], wish?.['safetyBackup']], [choices, false]);
      handlePlanRequest('shop', { type: 'restore', edit: 1 });
      await done;
      const asked = ui.asked.join('\n');
      const name = timeText(newest.created ?? '');
      assert.ok(asked.includes(`Restore "shop" from ${name}?`), asked);
      const [restored] = ran('restore');
      const plan = restored?.params['plan'] as HostedRestorePlan;
      assert.deepEqual([plan.choices, plan.safetyBackup], [choices, false]);
      assert.equal(page()?.outcome?.kind, 'done');
      assert.ok(
        ui.told
          .join()
          .includes(
            `Restored "shop" from ${name} into the environment feature/x. [Show Result] [Revert Restore…]`,
          ),
      );
      await until('another look at the list', () => ran('listHosted').length > 0);
    });

    it('are not restored without a confirmation, and the plan stays open', async () => {
      const { done } = begin({ confirm: false });
      await until('the page', () => page()?.state === 'planned');
      handlePlanRequest('shop', { type: 'restore', edit: 0 });
      await until('the page again', () => page()?.outcome === undefined);
      assert.deepEqual(ran('restore'), []);
      handlePlanRequest('shop', { type: 'close' });
      await done;
    });

    it('show a failure on the page, which can plan again', async () => {
      fakes.restore = () => Promise.reject(coreErrors.unexpected({ message: 'It broke.' }));
      const { ui, done } = begin({ confirm: true });
      await until('the page', () => page()?.state === 'planned');
      handlePlanRequest('shop', { type: 'restore', edit: 0 });
      await until('the failure', () => page()?.outcome?.kind === 'failed');
      assert.match(page()?.outcome?.message ?? '', /It broke\./);
      assert.match(ui.told.join(), /It broke\./);
      handlePlanRequest('shop', { type: 'replan' });
      await until('the plan anew', () => page()?.outcome === undefined && page()?.edit === 1);
      handlePlanRequest('shop', { type: 'close' });
      await done;
    });

    it('offer to revert a restore that failed after its safety backup', async () => {
      const broken = coreErrors.unexpected({ message: 'It broke.' });
      fakes.restore = () =>
        Promise.reject(rewordError(broken, () => ({ safetyBackup: 'before-1' })));
      const { ui, done } = begin({ confirm: true, presses: ['Revert Restore…'] });
      await until('the page', () => page()?.state === 'planned');
      handlePlanRequest('shop', { type: 'restore', edit: 0 });
      await until('the plan that reverts it', () => page()?.reverts !== undefined);
      assert.match(ui.told.join(), /failed, and may have changed the cluster/);
      assert.match(JSON.stringify(ran('planRestore').at(-1)?.params['source']), /"before-1"/);
      assert.equal(ran('restore').length, 1);
      // The page of the failed restore is still open, and waits for Plan Again.
      await vscode.commands.executeCommand('workbench.action.closeAllEditors');
      await done;
    });

    it('are restored after a dry run only when the user asks and confirms', async () => {
      await begin({ confirm: true }, true).done;
      assert.equal(page()?.dryRun, true);
      assert.deepEqual(ran('restore'), []);
      handlePlanRequest('shop', { type: 'restore', edit: 0 });
      await until('the restore', () => page()?.outcome?.kind === 'done');
      assert.equal(ran('restore').length, 1);
    });

    it('are offered in the palette only if they can be restored', async () => {
      // Backups without names are identified by their time.
      const time = (backup: HostedBackup) => timeText(backup.created ?? '');
      await run(commands.planRestore, { picks: ['shop', time(newest)] });
      assert.deepEqual(ran('planRestore')[0]?.params['source'], {
        kind: 'hosted',
        id: 'newest',
        group: 'main',
      });
      services.ui = scriptedUi({ picks: ['shop', time(going)] });
      const chosen = restoreBackup(services, undefined, { dryRun: true });
      await assert.rejects(chosen, new RegExp(`${time(going)} is not among .*${time(newest)}`));
    });
  });

  describe('when one is rehearsed', () => {
    beforeEach(() => {
      fakes.planHostedRehearsal = () =>
        restorePlan({
          rehearsedIn: 'rehearsal-1',
          items: [{ severity: 'warning', code: 'x.costs', title: 'rehearsal-1 may cost money' }],
        });
      fakes.rehearsalRisks = () => [];
      fakes.removeRehearsal = () => undefined;
    });

    it('are restored into a temporary environment, which is then deleted', async () => {
      const argument = { entry: entry(), backup: platformBackup(newest) };
      const ui = await run(commands.rehearseRestore, { confirm: true }, argument);
      assert.match(ui.asked.join(), /new environment rehearsal-1\?.*can be restored/);
      assert.equal(ran('restore').length, 1);
      assert.equal(ran('removeRehearsal').length, 1);
    });

    it('are not restored without a confirmation', async () => {
      const argument = { entry: entry(), backup: platformBackup(newest) };
      await run(commands.rehearseRestore, { confirm: false }, argument);
      assert.deepEqual(ran('restore'), []);
    });
  });

  describe('when one is deleted', () => {
    it('are deleted after a confirmation, and the list is reloaded', async () => {
      const ui = await run(
        commands.deleteBackup,
        { decisions: [], confirm: true },
        { entry: entry(), backup: platformBackup(newest) },
      );
      assert.match(ui.asked.join(), /Delete backup "\d+ \w{3} .*\d\d:\d\d" of cluster "shop"\?/);
      assert.equal(ran('remove').length, 1);
      assert.deepEqual(ui.told, []);
      await until('the list anew', () => ran('listHosted').length > 0);
    });

    it('show all warnings at once, with the button that deletes', async () => {
      const titles = [
        'There is no other copy of this backup',
        'This is the last backup of production that can be restored',
      ];
      fakes.planHostedRemove = () => ({
        backup: newest,
        items: titles.map((title) => ({ severity: 'warning', code: 'x.y', title })),
      });
      const shown: Confirmation[] = [];
      services.ui = {
        ...scriptedUi({}),
        confirm: async (dialog) => {
          shown.push(dialog);
          dismiss();
        },
      };
      const argument = { entry: entry(), backup: platformBackup(newest) };
      await vscode.commands.executeCommand(commands.deleteBackup, argument);
      assert.match(
        shown[0]?.detail ?? '',
        /permanently\.\n.*no other copy.*\n.*can be restored\.$/,
      );
      assert.equal(shown[0]?.unabridged, undefined);
    });

    it('are kept without a confirmation, or if the platform blocks the deletion', async () => {
      const argument = { entry: entry(), backup: platformBackup(newest) };
      await run(commands.deleteBackup, { confirm: false }, argument);
      fakes.planHostedRemove = () => ({
        backup: newest,
        items: [{ severity: 'blocker', code: 'x.busy', title: 'It is being restored' }],
      });
      const ui = await run(commands.deleteBackup, {}, argument);
      assert.match(ui.details.join(), /It is being restored\..*editor\.deleteBlocked/);
      assert.deepEqual(ran('remove'), []);
    });
  });

  describe('together with backups in the backup folder', () => {
    const content = '{}';
    const sum = createHash('sha256').update(content).digest('hex');
    const manifestOf = (file: string) => ({
      version: 1,
      id: '01J00000000000000000000000',
      cluster: 'masters',
      system: { kind: 'dcos' },
      format: 'marathon',
      file,
      origin: { kind: 'manual' },
      created: hoursAgo(1),
      finished: hoursAgo(1),
      bytes: content.length,
      sha256: { stored: sum },
      encryption: { kind: 'none' },
    });
    beforeEach(async () => {
      const folder = join(workspaceFolder(), 'vault', 'masters');
      const file = 'masters-weekly.marathon.json';
      await mkdir(folder, { recursive: true });
      await writeFile(join(folder, file), content);
      await writeFile(join(folder, `${file}.manifest.json`), JSON.stringify(manifestOf(file)));
      await services.store.refreshBackups();
    });

    it('are offered in the same list for deletion', async () => {
      assert.equal(entry('masters').backups.length, 1);
      const ui = await run(commands.deleteBackup, {
        picks: ['masters', timeText(newest.created ?? '')],
        confirm: true,
      });
      assert.match(ui.asked.join(), /Delete backup "\d/);
      assert.equal(entry('masters').backups.length, 1);
    });

    it('do not block deleting a local backup when the platform does not respond', async () => {
      fakes.listHosted = () => Promise.reject(coreErrors.unexpected({ message: 'No answer.' }));
      delete fakes.remove;
      const answers = { picks: ['masters', 'Export'], confirm: true };
      await run(commands.deleteBackup, answers);
      assert.deepEqual(entry('masters').backups, []);
    });

    it('are deleted together after one confirmation', async () => {
      const masters = entry('masters');
      const [backup] = masters.backups;
      assert.ok(backup);
      const ui = scriptedUi({ confirm: true });
      services.ui = ui;
      const rows = [
        { entry: masters, backup },
        { entry: masters, backup: platformBackup(newest) },
      ];
      await vscode.commands.executeCommand(commands.deleteBackup, rows[0], rows);
      assert.deepEqual(ui.asked, ['Delete 2 backups?']);
      const { plans } = ran('remove')[0]?.params as { plans: RemovePlan[] };
      assert.deepEqual(
        plans.map((plan) => plan.backup),
        [backup.files[0], newest],
      );
    });
  });

  describe('on the backup page', () => {
    it('show their current details, and a note when they no longer exist', async () => {
      await listed();
      await openBackup(services, { entry: entry(), backup: platformBackup(newest) });
      const input = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
      assert.ok(input instanceof vscode.TabInputCustom);
      // The tab's page is in the extension's bundle, so the test shows the same document again.
      const target = pageTargetOf(input.uri) ?? assert.fail('The tab is not a page.');
      const document = await openHostedDocument(services, input.uri, target);
      const panel = vscode.window.createWebviewPanel('test', 'Backup', vscode.ViewColumn.Active);
      const page = showHostedBackup(services, document, panel);
      assert.deepEqual(page.shown.backup.onPlatform.facts, newest.facts);
      const { actions, summary = [] } = page.options.sheet?.(page.shown) ?? {};
      assert.deepEqual(
        actions?.flatMap((action) => (action ? action.id : [])),
        ['restore', 'refresh'],
      );
      assert.deepEqual(
        summary.map((section) => section && section.title),
        ['Metadata', 'Protection', 'Retention'],
      );
      fakes.listHosted = () => ({ backups: [{ ...newest, state: 'restoring' }], warnings: [] });
      page.options.receive({ type: 'refresh' });
      await until('the new state', () => page.shown.backup.onPlatform.state === 'restoring');
      fakes.listHosted = () => ({ backups: [feature], warnings: [] });
      page.options.receive({ type: 'refresh' });
      await until('that it is gone', () => page.shown.gone === true);
      assert.equal(page.shown.backup.onPlatform.id, 'newest');
    });
  });

  describe('in Add Cluster', () => {
    const steps = { picks: ['Upsun', 'Upsun', 'variable UPSUN_CLI_TOKEN'] };
    const NAME_AND_ADD = ['Name', 'Saved in', /^\$\(folder\)/, 'Add without a Backup'];
    // These clusters have the real platform's address, which a test must not contact.
    beforeEach(() => {
      fakes.clusterBackups = () => ({ backups: [], vanished: [], unknown: [] });
    });

    it('lead to choices loaded from the platform, and to no question about encryption', async () => {
      fakes.setupOptions = ({ field }) => {
        const of: Record<string, string[]> = {
          organization: ['acme', 'globex'],
          project: ['p1', 'p2'],
          environments: ['main', 'staging', 'dev'],
        };
        return (of[field] ?? []).map((value) => ({ value, label: `The ${value}` }));
      };
      const ui = await run(commands.addCluster, {
        picks: [...steps.picks, 'The globex', 'The p2', ...NAME_AND_ADD],
        ticks: [['The main', 'The dev']],
        inputs: ['', 'added'],
      });
      assert.ok(!ui.asked.some((asked) => asked.includes('Encryption')), ui.asked.join());
      const asked = ran('setupOptions').map(({ params }) => {
        const { connected } = params['cluster'] as { connected: Record<string, unknown> };
        const { organization, project } = connected['connection'] as Record<string, unknown>;
        return [params['field'], organization, project, connected['secrets']];
      });
      const secrets = { token: 'of the test' };
      assert.deepEqual(asked, [
        ['organization', undefined, undefined, secrets],
        ['project', 'globex', undefined, secrets],
        ['environments', 'globex', 'p2', secrets],
      ]);
      const text = await readFile(join(workspaceFolder(), 'cluster-backup.jsonc'), 'utf8');
      const { clusters: written } = JSON.parse(text) as { clusters: Record<string, unknown> };
      assert.deepEqual(written['added'], {
        system: 'upsun',
        token: { env: 'UPSUN_CLI_TOKEN' },
        organization: 'globex',
        project: 'p2',
        environments: ['main', 'dev'],
      });
    });

    it('do not ask to select among one environment', async () => {
      fakes.setupOptions = () => [{ label: 'Only', value: 'only' }];
      const picks = [...steps.picks, 'Only', 'Only', ...NAME_AND_ADD];
      const ui = await run(commands.addCluster, { picks, inputs: ['', 'single'] });
      assert.match(ui.told.join(), /Added single/);
      assert.doesNotMatch(ui.asked.join(), /Environments/);
    });

    it('allow a retry or typed values when the platform fails or offers no choices', async () => {
      let tries = 0;
      fakes.setupOptions = ({ field }) => {
        if (field !== 'organization') return [];
        if (++tries === 1) throw coreErrors.unexpected({ message: 'No way through.' });
        return [];
      };
      const ui = await run(commands.addCluster, {
        picks: [
          ...steps.picks,
          'Try Again',
          'Skip',
          'Enter Manually',
          'Enter Manually',
          ...NAME_AND_ADD,
        ],
        inputs: ['', 'p9', 'main, dev', 'typed'],
      });
      assert.equal(tries, 2);
      assert.match(ui.told.join(), /Added typed/);
      const text = await readFile(join(workspaceFolder(), 'cluster-backup.jsonc'), 'utf8');
      const { clusters: written } = JSON.parse(text) as { clusters: Record<string, unknown> };
      assert.deepEqual(written['typed'], {
        system: 'upsun',
        token: { env: 'UPSUN_CLI_TOKEN' },
        project: 'p9',
        environments: ['main', 'dev'],
      });
    });
  });
});
