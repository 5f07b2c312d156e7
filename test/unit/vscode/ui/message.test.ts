import assert from 'node:assert/strict';
import { fromErrorInfo, rewordError, toErrorInfo } from '../../../../src/core/errors';
import { backupFolderErrors } from '../../../../src/host/fs/errors';
import { applicableEntries, factsWithValues } from '../../../../src/core/model/sheet';
import { errorMessage, nextStepOf } from '../../../../src/vscode/ui/messages/errorMessage';
import { detailsSheet, messageFrom } from '../../../../src/vscode/ui/messages/message';

describe('The sentence of a notification', () => {
  it('is the first one, and the others are details', () => {
    assert.deepEqual(messageFrom('The disk is full. prod was not saved. Free up space.'), {
      text: 'The disk is full.',
      more: 'prod was not saved. Free up space.',
    });
    assert.deepEqual(messageFrom('Two files are damaged:\na\nb'), {
      text: 'Two files are damaged.',
      more: 'a\nb',
    });
  });

  it('does not end in a name, a version, a quotation or brackets', () => {
    const text = 'Backup "v2. Final" of a.example (status 500: No. Sorry) needs e.g. 1.2 GB.';
    assert.deepEqual(messageFrom(text), { text });
  });
});

describe('An error in the editor', () => {
  const error = backupFolderErrors.notMounted({ message: 'It is missing. It had backups.' });

  it('has its next step, its code and its buttons on the page', () => {
    const { verdict, facts } = detailsSheet(errorMessage(error), 'bad', ['Try Again']);
    assert.deepEqual([verdict?.title, verdict?.text], ['It is missing.', 'It had backups.']);
    assert.match(verdict?.next ?? '', /^Mount it/);
    const buttons = applicableEntries(verdict?.actions).map(({ title }) => title);
    assert.deepEqual(buttons, ['Try Again', 'Show Log']);
    assert.equal(factsWithValues(facts)[0]?.[1], 'vault.notMounted');
  });

  it('names commands of the editor instead of command lines', () => {
    const { next = '' } = errorMessage(error);
    assert.match(next, /run “Back Up Now”\..*run “Refill Backup Folder from Copies…”\.$/);
    assert.doesNotMatch(next, /cluster-backup|CLUSTER/);
  });

  it('has the button of its action, also after it was reworded in a worker', () => {
    const sent = structuredClone(toErrorInfo(rewordError(error, () => ({ message: 'Other.' }))));
    assert.equal(nextStepOf(fromErrorInfo(sent))?.[0], 'Back Up Now');
  });

  it('loses the action together with its next step', () => {
    assert.equal(nextStepOf(rewordError(error, () => ({ next: 'Wait.' }))), undefined);
    assert.equal(errorMessage({ ...toErrorInfo(error), next: 'Wait.' }).next, 'Wait.');
  });

  it('starts with the warning that a restore may have been applied', () => {
    const unconfirmed = {
      code: 'consul.restoreUnconfirmed',
      fix: 'planRestore',
      message: 'A. B.',
      next: 'C.',
    } as const;
    const { text, more } = errorMessage(unconfirmed);
    assert.match(text, /may have been applied/);
    assert.equal(more, 'A. B.');
    assert.equal(nextStepOf(unconfirmed)?.[0], 'Show Restore Plan');
  });
});
