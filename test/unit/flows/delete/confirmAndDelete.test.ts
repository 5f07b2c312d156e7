import assert from 'node:assert/strict';
import { backupOfFile } from '../../../../src/core/backups/backup';
import type { HostedBackup } from '../../../../src/core/model/model';
import type { PlanLine } from '../../../../src/core/model/plan';
import {
  confirmAndDelete,
  type DeleteQuestion,
  type Selection,
} from '../../../../src/flows/delete/confirmAndDelete';
import { backup, ID, NOW, run } from '../../cli/mocks';

const STORED = backupOfFile(backup());
const HOSTED = { id: 'abcdef123456', name: 'nightly', state: 'ready', facts: {} } as HostedBackup;
const BUSY: PlanLine = { severity: 'blocker', code: 'x.busy', title: 'It is being restored' };

const inFolder = (stored = STORED) => ({
  inFolder: { selected: [stored], all: [stored], requirement: {} },
});
const onPlatform = (...items: PlanLine[]) => ({
  onPlatform: { selected: [HOSTED], plan: async () => ({ backup: HOSTED, items }) },
});

async function deleting(parts: Partial<Selection>[], answer?: boolean, flags = {}) {
  const steps: string[] = [];
  const asked: DeleteQuestion[] = [];
  const selections = parts.map((part, at) => ({
    cluster: `cluster${at}`,
    remove: async () => void steps.push(`delete in cluster${at}`),
    ...part,
  }));
  const dialog = {
    nameOf: () => 'nightly',
    show: () => void steps.push('show'),
    async confirm(question: DeleteQuestion) {
      steps.push('ask');
      asked.push(question);
      return answer ?? assert.fail('asked');
    },
  };
  const { kind } = await confirmAndDelete(selections, dialog, { now: NOW, ...flags });
  return { steps: [...steps, kind].join(', '), question: asked[0] };
}

describe('Deleting backups', () => {
  it('asks once for all clusters, with the effect and the warnings', async () => {
    const { steps, question } = await deleting([inFolder(), onPlatform()], true);
    assert.equal(steps, 'show, ask, delete in cluster0, delete in cluster1, deleted');
    assert.equal(question?.accept, 'Delete 2 Backups');
    assert.match(String(question?.mustRead), /trash.*permanently.*This is the last backup/);
  });

  it('deletes nothing if the user declines, or in a dry run', async () => {
    assert.equal((await deleting([inFolder()], false)).steps, 'show, ask, kept');
    const flags = { dryRun: true, yes: true };
    assert.equal((await deleting([inFolder()], undefined, flags)).steps, 'show, kept');
  });

  it('does not ask with --yes', async () => {
    const { steps } = await deleting([onPlatform()], undefined, { yes: true });
    assert.equal(steps, 'show, delete in cluster0, deleted');
  });

  it('deletes none if one is blocked or only a copy, also with --yes', async () => {
    const stepsWith = async (other: Partial<Selection>) =>
      (await deleting([inFolder(), other], undefined, { yes: true })).steps;
    assert.equal(await stepsWith(onPlatform(BUSY)), 'show, blocked');
    assert.equal(await stepsWith(inFolder({ ...STORED, copyOnly: 'deleted' })), 'onlyCopy');
  });

  it('promises no trash on a server', async () => {
    const { question } = await deleting([{ ...inFolder(), isOnServer: true }], false);
    assert.match(String(question?.mustRead), /^A server has no trash/);
  });

  it('shows the warnings before the question in a terminal, even with --quiet', async () => {
    const { err } = await run(['manage', 'delete', ID, '--quiet'], {
      backups: [backup()],
      typed: 'no',
    });
    assert.match(err, /This is the last backup[^]*Type EAYA38 to confirm/);
  });
});
