import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import { advise, perCaller } from '../../../../src/core/advice';
import { coreErrors } from '../../../../src/core/errors';
import { blocker } from '../../../../src/core/model/planLines';
import { commands } from '../../../../src/ids';
import { type ClusterPanel, showPolicyForm } from '../../../../src/vscode/status/clusterPanel';
import type { Services } from '../../../../src/vscode/services';
import {
  activatedServices,
  type Answers,
  configure,
  scriptedUi,
  unconfigure,
  until,
} from '../../../support/editor/hostServices';
import { retentionPlan, retentionSettings } from '../../../support/pages/sampleRetention';
import type { RetentionPlan, RetentionSettings } from '../../../../src/core/ports';

const warning = { severity: 'warning', code: 'upsun.goes', title: 'Backup a2 goes' } as const;

describe('A platform’s limits in the policy’s form @repeatable', () => {
  let services: Services;
  let calls: { method: string; params: Record<string, unknown> }[];
  let settings: RetentionSettings;
  let plan: RetentionPlan;
  let fails: Record<string, Error>;
  let count = 0;

  before(async () => {
    services = await activatedServices();
  });

  beforeEach(() => {
    calls = [];
    settings = retentionSettings();
    plan = retentionPlan({ items: [warning] });
    fails = {};
  });

  afterEach(async () => {
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
  });

  const call = (method: string, params: Record<string, unknown>) => {
    if (method === 'readConfiguration')
      return services.machines.local.call(method, params as never);
    calls.push({ method, params });
    const failure = fails[method];
    if (failure !== undefined) return Promise.reject(failure);
    if (method === 'planRetention') return Promise.resolve(plan);
    return Promise.resolve(settings);
  };
  const methods = () => calls.map(({ method }) => method);

  /** Opens the panel for a mock cluster, with scripted answers. */
  async function open(answers: Answers = {}) {
    const ui = scriptedUi(answers);
    const name = `shop${++count}`;
    // Without its token, the cluster is never contacted.
    const shop = {
      system: 'upsun',
      token: { env: 'UNSET_TOKEN' },
      project: 'abc',
      backupFolder: './vault',
    };
    await configure(services, { clusters: { [name]: shop } });
    const entry = services.store.entries.find(({ config }) => config.name === name);
    assert.ok(entry);
    const store = {
      entries: [entry],
      onDidChange: services.store.onDidChange,
      resolve: () => Promise.resolve({}),
      refreshHealth: () => Promise.resolve(),
      refreshAfter: (_: unknown, operation: Promise<unknown>) => operation,
    };
    const mine = {
      ...services,
      ui,
      machines: { of: () => ({ call }) },
      store,
    } as unknown as Services;
    const panel = await showPolicyForm(mine, entry);
    return { panel, ui, name, entry, mine };
  }

  const review = (panel: ClusterPanel) =>
    panel.receive({
      type: 'review',
      kind: 'production',
      edited: { schedules: [{ interval: '1d', count: 3 }] },
    });
  const send = (panel: ClusterPanel) =>
    panel.receive({ type: 'save', on: String(panel.shown.review?.number) });
  const tabs = () => vscode.window.tabGroups.all.flatMap((group) => group.tabs);

  it('opens once per cluster, and loads the settings', async () => {
    const { panel, name, entry, mine } = await open();
    await until('a tab', () => tabs().some(({ label }) => label === `Cluster: ${name}`));
    assert.deepEqual(panel.shown.settings, settings);
    assert.ok(Math.abs(Date.parse(panel.shown.at ?? '') - Date.now()) < 60_000);
    assert.equal(await showPolicyForm(mine, entry), panel);
    assert.equal(tabs().filter(({ label }) => label === `Cluster: ${name}`).length, 1);
    assert.deepEqual(methods(), ['retention', 'retention']);
  });

  it('advises in the editor’s words, not in those of the terminal', async () => {
    const advice = advise`Use ${perCaller('--flag', 'the button')}.`;
    plan = retentionPlan({ items: [blocker('upsun.retentionPinned', 'Blocked', advice)] });
    const { panel } = await open();
    await review(panel);
    assert.equal(panel.shown.review?.items[0]?.detail, 'Use the button.');
  });

  it('shows the change in the diff editor, beside the page', async () => {
    const { panel, name } = await open();
    await review(panel);
    assert.deepEqual(panel.shown.review, {
      kind: 'production',
      items: plan.items,
      request: plan.request,
      asks: true,
      number: 1,
    });
    await until('a comparison', () =>
      tabs().some(({ input }) => input instanceof vscode.TabInputTextDiff),
    );
    const [tab] = tabs().filter(({ input }) => input instanceof vscode.TabInputTextDiff);
    assert.ok(tab?.input instanceof vscode.TabInputTextDiff);
    assert.equal(tab.label, `Retention of Production on ${name}: now ↔ after`);
    const text = async (uri: vscode.Uri) =>
      (await vscode.workspace.openTextDocument(uri)).getText();
    assert.equal(await text(tab.input.original), plan.before);
    assert.equal(await text(tab.input.modified), plan.after);
    const page = tabs().find(({ label }) => label === `Cluster: ${name}`);
    assert.ok(page?.isActive === true && page.group !== tab.group, 'the page is hidden');
    // A new plan replaces the previous one in the same editor.
    plan = retentionPlan({ after: '{ "count": 4 }' });
    await review(panel);
    await until('the other text', async () => {
      const [input, more] = tabs()
        .map((one) => one.input)
        .filter((one) => one instanceof vscode.TabInputTextDiff);
      return input && more === undefined && (await text(input.modified)) === plan.after;
    });
  });

  it('sends a change only after a confirmation that names the cluster and the warnings', async () => {
    const { panel, ui, name } = await open({ decisions: [undefined, 'Change Limits'] });
    await review(panel);
    await send(panel);
    assert.deepEqual(methods(), ['retention', 'planRetention']);
    assert.match(
      ui.dialogs.join(),
      new RegExp(`${name}.*Production[^]*3 daily[^]*Backup a2 goes[^]*PATCH /`),
    );
    assert.equal(panel.shown.problem?.cancelled, true);
    assert.ok(panel.shown.review, 'the review is lost');
    assert.equal(panel.shown.busy, undefined);

    settings = retentionSettings({ kinds: [] });
    await send(panel);
    assert.deepEqual(methods(), ['retention', 'planRetention', 'writeRetention']);
    assert.deepEqual(calls.at(-1)?.params['plan'], plan);
    assert.equal(typeof calls.at(-1)?.params['activityId'], 'string');
    assert.deepEqual(panel.shown.settings, settings);
    assert.equal(panel.shown.saved, 'production');
    assert.equal(panel.shown.review, undefined);
  });

  it('sends only the plan that the page showed, and never a blocked plan', async () => {
    const { panel } = await open({ decisions: [] });
    await panel.receive({ type: 'save', on: '1' });
    await review(panel);
    const { number = 0 } = panel.shown.review ?? {};
    await panel.receive({ type: 'save', on: String(number + 1) });
    plan = retentionPlan({ items: [{ ...warning, severity: 'blocker' }] });
    await review(panel);
    await send(panel);
    assert.ok(!methods().includes('writeRetention'));
  });

  it('reloads the settings if they were changed meanwhile, and reports it @once', async () => {
    const { panel } = await open({ decisions: ['Change Limits'] });
    await review(panel);
    fails = { writeRetention: coreErrors.planChanged({ message: 'It is other.' }) };
    settings = retentionSettings({ kinds: [] });
    await send(panel);
    assert.deepEqual(methods().slice(-2), ['writeRetention', 'retention']);
    assert.equal(panel.shown.overtaken, true);
    assert.equal(panel.shown.problem?.code, 'core.planChanged');
    assert.deepEqual(panel.shown.settings, settings);
    assert.equal(panel.shown.review, undefined);
    // An outdated plan can't be sent.
    await panel.receive({ type: 'save', on: '1' });
    assert.equal(methods().filter((method) => method === 'writeRetention').length, 1);
  });

  it('shows an error, keeps the loaded settings, and can try again', async () => {
    fails = { retention: coreErrors.unsupported({ message: 'Not reached.' }) };
    const { panel } = await open();
    assert.equal(panel.shown.problem?.message, 'Not reached.');
    assert.equal(panel.shown.settings, undefined);
    fails = {};
    await panel.receive({ type: 'refresh' });
    const { problem, settings: read } = panel.shown;
    assert.equal(problem, undefined);
    assert.ok(read);
    fails = { planRetention: coreErrors.unsupported({ message: 'No plan.' }) };
    await review(panel);
    const after = panel.shown;
    assert.equal(after.problem?.message, 'No plan.');
    assert.equal(after.review, undefined);
    await panel.receive({ type: 'back' });
    assert.ok(!('problem' in panel.shown));
  });

  it('ignores invalid messages from the page', async () => {
    const { panel } = await open();
    const wrong = [
      undefined,
      { type: 'write' },
      { type: 'review', kind: 'production', edited: { schedules: 'all' } },
      { type: 'review', kind: '', edited: { schedules: [] } },
    ];
    for (const message of wrong) await panel.receive(message);
    assert.deepEqual(methods(), ['retention']);
  });

  it('is also opened for a cluster without a platform', async () => {
    const plain = {
      system: 'consul',
      address: 'unix:///nobody/consul.sock',
      backupFolder: './vault',
    };
    await configure(services, { clusters: { plain } });
    await vscode.commands.executeCommand(commands.editPolicy, {
      entry: services.store.entries[0],
    });
    await until('the page', () => tabs().some(({ label }) => label === 'Cluster: plain'));
  });
});
