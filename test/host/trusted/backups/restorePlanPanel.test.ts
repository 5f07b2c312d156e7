import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as vscode from 'vscode';
import type { RestorePlan } from '../../../../src/core/model/plan';
import { askSecretValue } from '../../../../src/vscode/commands/askQuestion';
import {
  handlePlanRequest,
  type PlanPageOptions,
  shownPlanOf,
  showRestorePlan,
} from '../../../../src/vscode/restore/restorePlanPanel';
import { isDismissal } from '../../../../src/vscode/ui/dismissal';
import { scriptedUi } from '../../../support/editor/hostServices';
import { change, itemisedPlan } from '../../../support/pages/samplePlans';
import { projectFolder } from '../../../support/snapshots/fixtures';

const services = {
  context: { extensionUri: vscode.Uri.file(projectFolder) } as vscode.ExtensionContext,
};

function plan(cluster: string): RestorePlan {
  const { changes: _, choices: __, ...whole } = itemisedPlan([], { cluster });
  return { ...whole, possible: true, comparison: [{ name: 'KVS', now: 1, after: 2 }] };
}

const SECRET = change('secret/web_key', {
  action: 'cannot',
  code: 'payloadMissing',
  asks: { title: 'Content of web_key', given: false },
});
const ASKED = { title: 'Content of web_key' };

function itemised(cluster: string): RestorePlan {
  return itemisedPlan([change('service/web_api', { group: 'web', groupKind: 'stack' }), SECRET], {
    cluster,
  });
}

function tabs(cluster: string, shows = 'plan'): vscode.Tab[] {
  return vscode.window.tabGroups.all
    .flatMap((group) => group.tabs)
    .filter((tab) => tab.label === `Restore ${shows}: ${cluster}`);
}

async function eventually(what: () => boolean): Promise<void> {
  for (let i = 0; i < 1_200 && !what(); i++) await new Promise((done) => setTimeout(done, 50));
  assert.ok(what());
}

const only: PlanPageOptions = { dryRun: false, replan: () => assert.fail('planned') };

describe('The panel of a restore plan @repeatable', () => {
  afterEach(() => vscode.commands.executeCommand('workbench.action.closeAllEditors'));

  it('shows a dry run, and continues to the restore on request', async () => {
    const page = showRestorePlan(services, plan('dry'), { ...only, dryRun: true });
    const answer = page.waitForConfirmation();
    await eventually(() => tabs('dry').length === 1);
    assert.match(shownPlanOf('dry')?.answers?.['initSwarm'] ?? '', /new swarm/);
    assert.equal(shownPlanOf('dry')?.outcome, undefined);
    handlePlanRequest('dry', { type: 'restore', edit: 0 });
    assert.equal((await answer)?.plan.cluster, 'dry');
  });

  it('returns no confirmation when it is closed', async () => {
    const page = showRestorePlan(services, plan('one'), only);
    const answer = page.waitForConfirmation();
    await eventually(() => tabs('one').length === 1);
    await vscode.window.tabGroups.close(tabs('one'));
    assert.equal(await answer, undefined);
    // After the page is closed, updates are ignored and no decision is awaited.
    page.setOutcome({ kind: 'done' });
    assert.equal(await page.waitForConfirmation(), undefined);
  });

  it('opens once per cluster, and a new plan replaces the previous one', async () => {
    const first = showRestorePlan(services, plan('two'), only);
    const answer = first.waitForConfirmation();
    const second = showRestorePlan(services, plan('two'), only);
    assert.equal(await answer, undefined);
    await eventually(() => tabs('two').length === 1);
    first.setOutcome({ kind: 'done' });
    assert.equal(shownPlanOf('two')?.outcome, undefined);
    const closing = second.waitForConfirmation();
    await vscode.window.tabGroups.close(tabs('two'));
    assert.equal(await closing, undefined);
  });

  it('keeps a running restore and its result when other plans open', async () => {
    const running = showRestorePlan(services, plan('kept'), only);
    running.setRestore('ID', { kind: 'running' });
    showRestorePlan(services, plan('kept'), only);
    await eventually(() => tabs('kept').length === 2);
    running.setOutcome({ kind: 'done' });
    await eventually(() => tabs('kept', 'result').length === 1);
    showRestorePlan(services, plan('kept'), only);
    showRestorePlan(services, plan('next'), only);
    await eventually(() => tabs('next').length === 1);
    assert.deepEqual([tabs('kept', 'result').length, tabs('kept').length], [1, 1]);
  });

  it('returns exactly the plan that the page showed, with the entered secret values', async () => {
    const planned = { ...itemised('three'), fingerprint: 'as chosen' };
    const page = showRestorePlan(services, itemised('three'), {
      ...only,
      replan: ({ choices, payloads }) => {
        assert.deepEqual(Object.keys(payloads), ['secret/web_key']);
        return Promise.resolve({ ...planned, choices });
      },
      askSecretValue: (asked, from) => {
        assert.deepEqual([asked.id, from], ['secret/web_key', 'text']);
        return Promise.resolve('c2VjcmV0');
      },
    });
    const answer = page.waitForConfirmation();
    handlePlanRequest('three', { type: 'give', id: 'secret/web_key', from: 'text' });
    await eventually(() => shownPlanOf('three')?.state === 'busy');
    const choices = { except: ['service/x'] };
    handlePlanRequest('three', { type: 'choose', edit: 2, choices });
    // Ignored, because it refers to the previous choices.
    handlePlanRequest('three', { type: 'restore', edit: 0 });
    await eventually(() => shownPlanOf('three')?.state === 'planned');
    handlePlanRequest('three', { type: 'restore', edit: 1 });
    assert.equal(shownPlanOf('three')?.outcome, undefined);
    assert.ok(!JSON.stringify(shownPlanOf('three')).includes('c2VjcmV0'));
    handlePlanRequest('three', { type: 'restore', edit: 2 });
    assert.deepEqual(await answer, {
      plan: { ...planned, choices },
      payloads: { 'secret/web_key': 'c2VjcmV0' },
    });
    assert.equal(shownPlanOf('three')?.outcome?.kind, 'asked');
    page.setOutcome(undefined);
    assert.equal(shownPlanOf('three')?.outcome, undefined);
  });

  it('asks for nothing that the plan does not ask for', async () => {
    showRestorePlan(services, itemised('four'), {
      ...only,
      replan: () => assert.fail('planned'),
      askSecretValue: () => assert.fail('asked'),
    });
    handlePlanRequest('four', { type: 'give', id: 'service/web_api', from: 'file' });
    handlePlanRequest('four', { type: 'give', id: 'nothing', from: 'file' });
    await new Promise((done) => setTimeout(done, 500));
    assert.equal(shownPlanOf('four')?.state, 'planned');
  });
});

describe('Asking for a secret value that a backup does not contain @repeatable', () => {
  let folder: string;
  before(async () => (folder = await mkdtemp(join(tmpdir(), 'cluster-backup-payload-'))));
  after(() => rm(folder, { recursive: true }));

  const fromFile = async (bytes: Buffer | undefined) => {
    const path = join(folder, 'key');
    if (bytes !== undefined) await writeFile(path, bytes);
    const ui = scriptedUi({});
    const uri = vscode.Uri.file(bytes === undefined ? join(folder, 'nowhere') : path);
    ui.openFile = () => Promise.resolve(uri);
    return { payload: await askSecretValue({ ui }, ASKED, 'file'), told: ui.told };
  };

  it('reads a file byte for byte', async () => {
    const bytes = Buffer.from([0, 255, 10]);
    assert.equal((await fromFile(bytes)).payload, bytes.toString('base64'));
  });

  it('reports a file that is empty, too large or unreadable', async () => {
    for (const [bytes, why] of [
      [Buffer.alloc(0), /is empty/],
      [Buffer.alloc((1 << 20) + 1), /has more than 1 MiB/],
      [undefined, /can't be read/],
    ] as const) {
      const { payload, told } = await fromFile(bytes);
      assert.equal(payload, undefined);
      assert.match(told[0] ?? '', why);
    }
  });

  it('reads a typed value from a password field', async () => {
    const ui = scriptedUi({});
    ui.input = (options) => {
      assert.equal(options.password, true);
      return Promise.resolve('pass');
    };
    assert.equal(
      await askSecretValue({ ui }, ASKED, 'text'),
      Buffer.from('pass').toString('base64'),
    );
    await assert.rejects(
      askSecretValue({ ui: scriptedUi({ inputs: [undefined] }) }, ASKED, 'text'),
      isDismissal,
    );
  });
});
