import assert from 'node:assert/strict';
import { restoredMessage } from '../../../../src/sheets/restoreOutcome';
import { restoreDialog } from '../../../../src/vscode/restore/planDialog';
import { change, itemisedPlan, tablePlan } from '../../../support/pages/samplePlans';

const replaced = (id: string) => change(id, { action: 'update', destructive: true });

describe('the dialog before a restore', () => {
  it('has the effect, what is lost, the warning and the safety backup', () => {
    const items = [{ severity: 'warning', code: 'x.old', title: 'The backup is old' } as const];
    const plan = itemisedPlan([change('kv/new'), replaced('kv/a')], { items });
    const { message, detail = '', more } = restoreDialog(plan, 'nightly');
    assert.deepEqual(`${message}\n${detail}`.split('\n'), [
      'Restore into cluster "prod"?',
      'From nightly: create 1 object, change 1 object.',
      'Existing data is lost from kv/a.',
      'The backup is old.',
      'A safety backup is made first.',
    ]);
    assert.equal(more, undefined);
  });

  it('says that the safety backup is encrypted, although the cluster’s backups are not', () => {
    const items = [{ severity: 'info', code: 'core.safetyEncrypted', title: '' } as const];
    const { detail = '' } = restoreDialog(itemisedPlan([replaced('kv/a')], { items }), 'nightly');
    assert.match(detail, /A safety backup is made first, and encrypted with the same passphrase/);
  });

  it('names what is deleted, and how it comes back', () => {
    const changes = [
      replaced('service/web'),
      change('service/new', { action: 'delete', destructive: true }),
    ];
    const lines = (safetyBackup: boolean) =>
      restoreDialog(itemisedPlan(changes, { safetyBackup }), 'nightly').detail?.split('\n');
    assert.deepEqual(lines(true), [
      'From nightly: change 1 object, delete 1 object.',
      'The present settings of service/web are lost.',
      'Deletes service/new, which is not in the backup.',
      'A safety backup is made first. "Revert Restore…" brings back what is deleted.',
    ]);
    assert.equal(lines(false)?.at(-1), "No safety backup is made, so you can't revert this.");
  });

  it('names the rows that a table loses, also after many tables that lose none', () => {
    const plan = tablePlan({ reason: 'Replacing it deletes 7 newer rows.' });
    const created = { rows: { saved: 2, now: 0 }, reason: 'It gets 2 rows.' };
    plan.changes?.unshift(
      ...['a', 'b', 'c'].map((name) => change(`dump/${name}`, { ...created, shortName: name })),
    );
    assert.match(
      restoreDialog(plan, 'nightly').detail ?? '',
      /\norders: Replacing it deletes 7 newer rows\.\n/,
    );
  });

  it('names the server', () => {
    const { message } = restoreDialog(itemisedPlan([]), 'nightly', [], { server: 'web1' });
    assert.equal(message, 'Restore into cluster "prod" on web1?');
  });

  it('begins with the prominent lines, and has each once', () => {
    const items = [
      {
        severity: 'warning',
        code: 'x.runs',
        title: 'The apps keep running',
        prominent: true,
      } as const,
      { severity: 'info', code: 'x.target', title: 'It goes to staging', prominent: true } as const,
    ];
    const { detail = '' } = restoreDialog(itemisedPlan([change('kv/new')], { items }), 'nightly');
    assert.match(detail, /^The apps keep running\.\nIt goes to staging\.\nFrom .*\nA safety/);
  });

  it('names what is selected', () => {
    const only = [{ kind: 'kv', name: 'app/' }];
    const created = restoreDialog(itemisedPlan([change('kv/app/a')]), 'nightly', only);
    assert.match(created.detail ?? '', /^Selected: kv\/app\/\.\nFrom nightly: create 1 object/);
  });

  it('says how many of the chosen objects are not restored', () => {
    const skipped = [change('kv/a', { action: 'conflict' }), change('kv/b', { action: 'cannot' })];
    const { detail = '' } = restoreDialog(itemisedPlan([change('kv/new'), ...skipped]), 'nightly');
    assert.match(detail, /\n2 objects are not restored\.\n/);
  });

  it('names a loss before other warnings', () => {
    const old = { severity: 'warning', code: 'x.old', title: 'The backup is old' } as const;
    const loss = { ...old, code: 'x.loss', title: 'Tasks are killed', destructive: true };
    const detailOf = (...items: (typeof old | typeof loss)[]) =>
      restoreDialog(itemisedPlan([change('kv/new')], { items }), 'nightly').detail ?? '';
    assert.match(detailOf(old, loss), /\nTasks are killed\.\nThe backup is old\./);
    assert.match(detailOf(loss), /Tasks are killed\.\nA safety backup is made first\.$/);
  });

  it('shows all losses at once, also if they need more lines', () => {
    const loss = (title: string) =>
      ({ severity: 'warning', code: title, title, destructive: true }) as const;
    const items = [loss('All data is replaced'), loss('A backup is deleted too. '.repeat(5))];
    const { detail = '' } = restoreDialog(itemisedPlan([change('kv/new')], { items }), 'nightly');
    assert.match(detail, /\nAll data is replaced\.\nA backup is deleted too/);
  });

  it('keeps the loss and the missing safety backup in view if the names are long', () => {
    const id = `kv/${'long/'.repeat(10)}end`;
    const plan = itemisedPlan([replaced(id)], { safetyBackup: false });
    const { detail = '' } = restoreDialog(plan, 'nightly');
    assert.match(detail, /\nExisting data is lost from .*end\.\nNo safety backup/);
  });
});

describe('the notification after a restore', () => {
  it('does not warn about reverting if objects were only created', () => {
    const { text } = restoredMessage(itemisedPlan([change('kv/a')]), 'nightly', false);
    assert.doesNotMatch(text, /reverted/);
  });

  it('says in one sentence what was left out, and that there is no way to revert', () => {
    const plan = itemisedPlan([replaced('kv/a'), change('kv/b', { action: 'conflict' })]);
    assert.deepEqual(restoredMessage(plan, 'nightly', false), {
      text: `Restored "prod" from nightly, except for kv/b; this can't be reverted.`,
      isPartial: true,
    });
  });

  it('is no plain success after a shortfall, but names a skipped conflict as an exception', () => {
    const plan = itemisedPlan([replaced('kv/a'), change('kv/b', { action: 'conflict' })]);
    const after = (cause: 'differs' | 'conflict') =>
      restoredMessage(plan, 'nightly', true, { shortfalls: [{ cause, text: '' }] }).text;
    assert.equal(after('differs'), '"prod" was not restored completely from nightly.');
    assert.equal(after('conflict'), 'Restored "prod" from nightly, except for kv/b.');
  });

  it('does not sound like a restore of the whole cluster after one of a key', () => {
    const only = [{ kind: 'kv', name: 'a' }];
    const { text } = restoredMessage(itemisedPlan([change('kv/a')]), 'nightly', true, {}, only);
    assert.equal(text, 'Restored 1 object in "prod" from nightly.');
    const unticked = itemisedPlan([change('kv/a'), change('kv/b', { chosen: false })]);
    assert.equal(restoredMessage(unticked, 'nightly', true).text, text);
  });
});
