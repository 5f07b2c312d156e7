import assert from 'node:assert/strict';
import type { BackupChoices } from '../../../../src/core/model/model';
import type { PlanLine } from '../../../../src/core/model/plan';
import type { BackupPlan, Capabilities } from '../../../../src/core/ports';
import { confirmBackup } from '../../../../src/flows/backup/confirmBackup';
import { platform } from '../../cli/mocks';

const NOTE: PlanLine = { severity: 'info', code: 'x.y', title: 'Something' };
const WARNING: PlanLine = { ...NOTE, severity: 'warning' };
const LOSS: PlanLine = { ...WARNING, destructive: true };
const QUESTION: PlanLine = {
  ...NOTE,
  severity: 'blocker',
  questions: [{ answer: 'resume', title: 'Resume it?' }],
};
const WITH_FOLDERS = { modes: [], folders: {} } as unknown as Capabilities;

interface Script {
  /** The plan before any answer. An answer solves all. */
  plan?: Partial<BackupPlan>;
  capabilities?: Capabilities;
  answer?: string;
  canAsk?: boolean;
  dryRun?: boolean;
  yes?: boolean;
}

async function confirming(script: Script) {
  const { plan, capabilities = platform.capabilities, answer, canAsk = true } = script;
  const steps: string[] = [];
  const step = <T>(name: string, result: T) => {
    steps.push(name);
    return result;
  };
  const planner = {
    capabilities,
    plan: async (method: string, { answers }: BackupChoices) =>
      step(method, answers ? { items: [] } : { items: [], ...plan }),
  };
  const confirmed = await confirmBackup(
    planner,
    {
      canAsk,
      review: async (first) => first,
      answer: async () => step('ask', answer),
      show: () => step('show', undefined),
      blockedError: () => new Error('blocked'),
      confirmLosses: async () => step('confirm losses', undefined),
      confirmWarnings: async () => step('confirm warnings', undefined),
    },
    {},
    script,
  ).catch((error: Error) => step(error.message, undefined));
  return { steps: steps.join(', '), choices: confirmed?.choices };
}

const stepsOf = async (items: PlanLine[], script: Script = {}) =>
  (await confirming({ plan: { items }, ...script })).steps;

describe('Before a backup', () => {
  it('a person confirms warnings and losses, but no notes', async () => {
    assert.equal(await stepsOf([NOTE]), 'planBackup, show');
    assert.equal(await stepsOf([NOTE, WARNING]), 'planBackup, show, confirm warnings');
    assert.equal(await stepsOf([WARNING, LOSS]), 'planBackup, show, confirm losses');
  });

  it('a script has to agree only to losses, and does so with --yes', async () => {
    assert.equal(await stepsOf([WARNING], { canAsk: false }), 'planBackup, show');
    assert.equal(await stepsOf([LOSS], { canAsk: false }), 'planBackup, show, confirm losses');
    assert.equal(await stepsOf([LOSS], { canAsk: false, yes: true }), 'planBackup, show');
  });

  it('an answer leads to a new plan, and to the backup', async () => {
    const { steps, choices } = await confirming({ plan: { items: [QUESTION] }, answer: 'yes' });
    assert.equal(steps, 'planBackup, ask, planBackup, show');
    assert.deepEqual(choices, { answers: { resume: 'yes' } });
  });

  it('a blocker without an answer stops it, also with --yes and in a dry run', async () => {
    assert.equal(await stepsOf([QUESTION]), 'planBackup, ask, show, blocked');
    for (const script of [{ yes: true }, { dryRun: true }, { canAsk: false }])
      assert.equal(await stepsOf([QUESTION], script), 'planBackup, show, blocked');
  });

  it('a mode without a plan looks for undecided folders only for a person', async () => {
    const capabilities = WITH_FOLDERS;
    assert.equal(await stepsOf([], { capabilities }), 'planUndecidedFolders, show');
    assert.equal(await stepsOf([], { capabilities, yes: true }), 'show');
    assert.equal(await stepsOf([], { capabilities, dryRun: true }), 'planBackup, show');
  });

  it('the server that a person has seen is kept', async () => {
    const candidates = ['one', 'two'].map((name) => ({ name, description: '' }));
    const plan = { on: 'two', candidates };
    assert.deepEqual((await confirming({ plan })).choices, { on: 'two' });
    assert.deepEqual((await confirming({ plan, canAsk: false })).choices, {});
  });
});
