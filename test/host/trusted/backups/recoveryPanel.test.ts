import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import { systemById } from '../../../../src/systems/registry';
import { coreErrors } from '../../../../src/core/errors';
import { showRecovery } from '../../../../src/vscode/recovery/recoveryPanel';
import type { Services } from '../../../../src/vscode/services';
import type { ClusterEntry } from '../../../../src/vscode/store/clusterStore';
import {
  activatedServices,
  type Answers,
  scriptedUi,
  until,
} from '../../../support/editor/hostServices';
import type { Recovery } from '../../../../src/core/ports';

const KEY = 'SWMKEY-1-secret';

function recoveryIn(state: Recovery['state']): Recovery {
  return {
    summary: `it is ${state}`,
    state,
    steps: [
      {
        id: 'openKey',
        title: 'Open the key',
        detail: 'It does.',
        state: 'optional',
        destructive: true,
        consequence: 'The lock is off.',
        commands: ['# on node1', 'head -1 key'],
        automatic: true,
        questions: [
          { field: 'engine', title: 'Which?', options: [{ value: 'a', label: 'node1' }] },
          { field: 'unlockKey', title: 'Unlock key', secret: true },
        ],
      },
      {
        id: 'look',
        title: 'Look',
        detail: 'See.',
        state: state === 'lost' ? 'next' : 'done',
        destructive: false,
        commands: [],
        automatic: true,
      },
    ],
  };
}

interface Call {
  method: string;
  params: { step?: string; answers?: Record<string, string> };
}

describe('The quorum recovery panel @repeatable', () => {
  let services: Services;
  let calls: Call[];
  let fails: Error | undefined;
  let count = 0;

  before(async () => {
    services = await activatedServices();
  });

  beforeEach(() => {
    calls = [];
    fails = undefined;
  });

  afterEach(() => vscode.commands.executeCommand('workbench.action.closeAllEditors'));

  /** The extension's services, with scripted answers and mock clusters. */
  function mockServices(answers: Answers) {
    const ui = scriptedUi(answers);
    const call = (method: string, params: Call['params']) => {
      calls.push({ method, params });
      if (fails !== undefined && method === 'recover') return Promise.reject(fails);
      const taken = calls.some((c) => c.method === 'recover');
      return Promise.resolve(recoveryIn(taken ? 'healthy' : 'lost'));
    };
    const store = {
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
    return { mine, ui };
  }

  function entry(): ClusterEntry {
    const name = `shop${++count}`;
    const definition = systemById('swarm');
    return { key: name, config: { name }, definition } as unknown as ClusterEntry;
  }

  const tabs = (name: string) =>
    vscode.window.tabGroups.all
      .flatMap((group) => group.tabs)
      .filter((tab) => tab.label === `Recover: ${name}`);

  it('opens once per cluster, and loads the recovery steps on opening and on refresh', async () => {
    const { mine } = mockServices({});
    const of = entry();
    const panel = await showRecovery(mine, of);
    await until('a tab', () => tabs(of.key).length === 1);
    assert.equal(panel.page.shown.recovery?.state, 'lost');
    assert.equal(await showRecovery(mine, of), panel);
    assert.equal(tabs(of.key).length, 1);
    await panel.receive({ type: 'refresh' });
    assert.deepEqual(
      calls.map((c) => c.method),
      ['recovery', 'recovery', 'recovery'],
    );
  });

  it('asks for secrets outside the page, asks for confirmation, and shows the result', async () => {
    const { mine, ui } = mockServices({ inputs: [KEY], confirm: true });
    const panel = await showRecovery(mine, entry());
    await panel.receive({ type: 'answer', on: '0.openKey.engine', value: 'a' });
    await panel.receive({ type: 'take', on: 'openKey' });
    const [, taken] = calls;
    assert.equal(taken?.method, 'recover');
    assert.deepEqual(taken.params.answers, { engine: 'a', unlockKey: KEY });
    assert.equal(panel.page.shown.recovery?.state, 'healthy');
    assert.equal(panel.page.shown.taken, 'Open the key');
    assert.ok(ui.asked.some((q) => q.includes('Open the key?')));
    assert.ok(!JSON.stringify(panel.page.shown).includes(KEY));
  });

  it('changes nothing when the user cancels @once', async () => {
    for (const answers of [{ inputs: [undefined] }, { inputs: [KEY], confirm: false }]) {
      const { mine } = mockServices(answers);
      const panel = await showRecovery(mine, entry());
      await panel.receive({ type: 'take', on: 'openKey' });
      assert.ok(calls.every((c) => c.method === 'recovery'));
      assert.equal(panel.page.shown.problem?.code, 'core.cancelled');
      assert.equal(panel.page.shown.busy, undefined);
    }
  });

  it('shows the error of a failed step together with the reloaded steps', async () => {
    const { mine } = mockServices({});
    const panel = await showRecovery(mine, entry());
    fails = coreErrors.unsupported({ message: 'It did not work.' });
    await panel.receive({ type: 'take', on: 'look' });
    assert.equal(panel.page.shown.problem?.message, 'It did not work.');
    assert.deepEqual(
      calls.map((c) => c.method),
      ['recovery', 'recover', 'recovery'],
    );
    await panel.receive({ type: 'take', on: 'unknown' });
    assert.equal(calls.length, 3);
  });

  it('copies a command', async () => {
    const { mine } = mockServices({});
    const panel = await showRecovery(mine, entry());
    await panel.receive({ type: 'copy', on: 'head -1 key' });
    assert.equal(await vscode.env.clipboard.readText(), 'head -1 key');
  });
});
