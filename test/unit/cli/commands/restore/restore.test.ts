import assert from 'node:assert/strict';
import { invokeAsServer } from '../../../../../src/cli/terminal/programCall';
import { backup, type CliScenario, ID, paramsOfCall, plan, run } from '../../mocks';

const checks = [
  { name: 'KVS', expected: 40, found: 40 },
  { name: 'Node', expected: 1, found: undefined },
];

function world(changes: CliScenario = {}, planned = plan()): CliScenario {
  return {
    backups: [backup()],
    ...changes,
    operations: {
      planRestore: () => Promise.resolve(planned),
      restore: () => Promise.resolve({ safetyBackup: 'SAFETY', checks }),
      ...changes.operations,
    },
  };
}

const to = ['restore', ID, '--to', 'prod'];

describe('restore on the command line', () => {
  it('prints the plan, and with --dry-run stops there', async () => {
    const outcome = await run([...to, '--dry-run'], world());
    assert.equal(outcome.code, 0);
    assert.equal(
      outcome.out,
      `Restore plan: prod
  Backup        2026-11-20 12:00:00Z (1 day ago); ${ID}
  Replaces      everything in "prod"; what was written since the backup is lost
  Leaves fewer  Keys (41 now, 40 after)
  Keeps         the present state, in a safety backup
  Details       add --verbose to see all
`,
    );
    assert.equal(paramsOfCall(outcome, 'restore'), undefined);
  });

  it('names the ID in the printed command, and neither the cluster nor a time', async () => {
    for (const words of [['prod'], ['--at', '1 hour ago', 'prod'], ['--at=1 hour ago']]) {
      const { err } = await run(['restore', '--to', 'prod', ...words, '--dry-run'], world());
      assert.match(err, new RegExp(`cluster-backup restore ${ID} .*--to prod --yes\n`));
      assert.doesNotMatch(err, /--at/);
    }
  });

  it('says after a dry run how to run the restore', async () => {
    assert.match(
      (await run([...to, '--dry-run'], world())).err,
      /To restore, run:\n.* --to prod --yes\n/,
    );
  });

  it('restores a backup into its own cluster without --to', async () => {
    const outcome = await run(['restore', ID, '--yes'], world());
    assert.equal(outcome.code, 0, outcome.err);
    const named = await run([...to, '--yes'], world());
    assert.deepEqual(paramsOfCall(outcome, 'restore'), paramsOfCall(named, 'restore'));
    assert.match((await run(['restore', '-', '--yes'], world())).err, /Add --to/);
  });

  const blocked = plan({
    possible: false,
    items: [
      { severity: 'info', code: 'a.b', title: 'Fine' },
      { severity: 'warning', code: 'a.c', title: 'Look', detail: 'Closely.\nPlease.' },
      { severity: 'blocker', code: 'snapshot.truncated', title: 'The backup is damaged' },
    ],
  });

  it('refuses a blocked plan with exit code 3 even with --yes, and lists blockers last', async () => {
    for (const flag of ['--dry-run', '--yes']) {
      const outcome = await run([...to, flag], world({}, blocked));
      assert.equal(outcome.code, 3);
      assert.match(
        outcome.out,
        /note: Fine\nWARNING: Look \[a\.c\]\n {2}Closely\.\n {2}Please\.\nBLOCKED: The backup is damaged \[snapshot\.truncated\]\n$/,
      );
      assert.match(outcome.err, /\[core\.notRestorable\]/);
      assert.equal(paramsOfCall(outcome, 'restore'), undefined);
    }
  });

  it('says why none of the chosen objects is restored', async () => {
    const changes = (['leave', 'leave', 'conflict'] as const).map((action, at) => ({
      id: `kv/${at}`,
      kind: 'key',
      name: String(at),
      chosen: true,
      action,
    }));
    const { err } = await run([...to, '--yes'], world({}, plan({ possible: false, changes })));
    assert.match(err, /because 2 need no change and 1 would overwrite existing data\./);
  });

  it('does not read the backup if it cannot ask for confirmation', async () => {
    const outcome = await run(to, world());
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /\[cli\.confirmationNeeded\]\nNext: .*add --yes/);
    assert.equal(paramsOfCall(outcome, 'planRestore'), undefined);
    // With --json there is no prompt, even on a terminal.
    assert.equal((await run([...to, '--json'], world({ typed: 'prod' }))).code, 2);
  });

  it('names the server in the confirmation', async () => {
    const { err } = await invokeAsServer('web1', () => run(to, world({ typed: 'prod' })));
    assert.match(err, /Replace everything in cluster "prod" on web1\?/);
  });

  it('requires the cluster name to be typed as confirmation', async () => {
    const right = await run(to, world({ typed: 'prod' }));
    assert.equal(right.code, 0, right.err);
    assert.match(right.err, /Replace everything in cluster "prod"\?/);
    for (const typed of ['yes', '', 'PROD']) {
      const wrong = await run(to, world({ typed }));
      assert.equal(wrong.code, 130);
      assert.match(wrong.err, /\[cli\.notConfirmed\]/);
      assert.equal(paramsOfCall(wrong, 'restore'), undefined);
    }
  });

  it('restores the plan that was shown, and says what was checked', async () => {
    const outcome = await run([...to, '--yes'], world());
    assert.equal(outcome.code, 0);
    assert.deepEqual((paramsOfCall(outcome, 'restore') as { plan: unknown }).plan, plan());
    assert.match(
      outcome.out,
      new RegExp(
        `\\nRestored "prod" from backup ${ID}\\.\\n.*Not checked: Node.*\\n.*restore SAFETY --go-back`,
      ),
    );
    const { out } = await run([...to, '--yes', '--verbose'], world());
    assert.match(out, /\nKVS {12}40 {11}40\nNode {12}1 {2}not counted\n/);
  });

  it('does not go back to a backup that no restore has made', async () => {
    const outcome = await run(
      [...to, '--go-back', '--yes'],
      world({ operations: { wayBack: () => Promise.resolve(undefined) } }),
    );
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /no record of a restore/);
    assert.equal(paramsOfCall(outcome, 'restore'), undefined);
  });

  it('makes a safety backup unless told not to', async () => {
    const asks = async (flags: string[]) =>
      (
        paramsOfCall(await run([...to, '--yes', ...flags], world()), 'planRestore') as {
          safetyBackup: boolean;
        }
      ).safetyBackup;
    assert.equal(await asks([]), true);
    assert.equal(await asks(['--no-safety-backup']), false);
  });

  const tokens = plan({ asksForSecret: { field: 'token', reason: 'Other tokens come back' } });
  const checkSecrets = (outcome: Awaited<ReturnType<typeof run>>) =>
    (paramsOfCall(outcome, 'restore') as { checkSecrets?: unknown }).checkSecrets;

  it('reads the token for the final check from a variable, or asks for it', async () => {
    const named = await run(
      [...to, '--yes', '--check-token-env', 'OLD'],
      world({ env: { OLD: 'old-token' } }, tokens),
    );
    assert.deepEqual(checkSecrets(named), { token: 'old-token' });
    const typed = await run(to, world({ typed: 'old-token\nprod' }, tokens));
    assert.deepEqual(checkSecrets(typed), { token: 'old-token' });
    assert.ok(!typed.err.includes('old-token'));
    const none = await run([...to, '--yes'], world({}, tokens));
    assert.equal(checkSecrets(none), undefined);
    assert.match(none.err, /Warning: Other tokens come back\. .*--check-token-env/);
  });

  it('prints the plan and the result as one document with --json', async () => {
    const { out } = await run([...to, '--yes', '--json'], world());
    assert.deepEqual(JSON.parse(out), {
      source: {
        name: 'prod-20261120T120000Z-eaya38.snap',
        path: '/vault/prod/prod-20261120T120000Z-eaya38.snap',
        backupId: ID,
      },
      plan: JSON.parse(JSON.stringify(plan())) as unknown,
      restored: true,
      safetyBackup: 'SAFETY',
      checks: [
        { name: 'KVS', expected: 40, found: 40 },
        { name: 'Node', expected: 1 },
      ],
    });
    const dry = await run([...to, '--dry-run', '--json'], world({}, blocked));
    assert.equal(dry.code, 3);
    assert.equal((JSON.parse(dry.out) as { restored: boolean }).restored, false);
  });
});

describe('delete on the command line', () => {
  const title = 'This is the last backup of cluster "prod" in the backup folder';
  const noneLeft = { severity: 'warning', code: 'vault.noneLeft', title };

  it('requires --yes or the typed end of the ID, and warns about the last backup', async () => {
    const world = (more: CliScenario = {}): CliScenario => ({
      backups: [backup()],
      operations: { remove: () => Promise.resolve() },
      ...more,
    });
    const refused = await run(['manage', 'delete', ID], world());
    assert.equal(refused.code, 2);
    const outcome = await run(['manage', 'delete', 'eaya38', '--yes'], world());
    assert.equal(outcome.code, 0);
    const deleted = { backupFolder: '/vault', plans: [{ backup: backup(), items: [noneLeft] }] };
    assert.deepEqual(paramsOfCall(outcome, 'remove'), deleted);
    const typed = await run(['manage', 'delete', ID], world({ typed: 'EAYA38' }));
    assert.deepEqual(paramsOfCall(typed, 'remove'), deleted);
    assert.match(
      typed.err,
      /WARNING: This is the last backup of cluster "prod" in the backup folder/,
    );
    const wrong = await run(['manage', 'delete', ID], world({ typed: 'y' }));
    assert.equal(wrong.code, 130);
    assert.equal(paramsOfCall(wrong, 'remove'), undefined);
  });

  describe('with a plan that has questions', () => {
    const asking = plan({
      possible: true,
      safetyBackup: false,
      noSafetyBackup: 'There is nothing to back up.',
      items: [
        {
          severity: 'warning',
          code: 'x.uninstall',
          title: 'Version 1 is uninstalled first',
          destructive: true,
          questions: [{ answer: 'uninstall', title: 'Uninstall it', value: '1' }],
        },
        { severity: 'blocker', code: 'x.other', title: 'It is another', acceptable: true },
        {
          severity: 'warning',
          code: 'x.key',
          title: 'A key is needed',
          asks: { id: 'secret/unlockKey', title: 'Unlock key', given: false },
        },
      ],
    });
    const given = ['--answer', 'uninstall=1', '--accept', 'x.other', '--secret-env', 'unlockKey=K'];
    const env = { K: 'SWMKEY-1-unlock-me' };

    it('shows the option that answers each question', async () => {
      const { out } = await run([...to, '--dry-run'], world({}, asking));
      assert.match(out, /Uninstall it: --answer uninstall=1\n/);
      assert.match(out, /Continue anyway: --accept x\.other\n/);
      assert.match(out, /Unlock key: --secret unlockKey=FILE or --secret-env unlockKey=VARIABLE\n/);
      assert.match(out, /No safety backup: There is nothing to back up\.\n/);
    });

    it('passes on the answers and the secret', async () => {
      const outcome = await run([...to, '--yes', ...given], world({ env }, asking));
      assert.equal(outcome.code, 0, outcome.err);
      const payloads = { 'secret/unlockKey': Buffer.from(env.K).toString('base64') };
      const planned = paramsOfCall(outcome, 'planRestore') as Record<string, unknown>;
      assert.deepEqual(planned['choices'], { accept: ['x.other'], answers: { uninstall: '1' } });
      assert.deepEqual(planned['payloads'], payloads);
      assert.deepEqual(
        (paramsOfCall(outcome, 'restore') as { payloads: unknown }).payloads,
        payloads,
      );
    });

    it('names in the confirmation what is uninstalled first', async () => {
      const outcome = await run([...to, ...given], world({ env, typed: 'prod' }, asking));
      assert.match(outcome.err, /Version 1 is uninstalled first\.\nReplace everything .*"prod"/);
    });

    it('refuses what the plan does not ask for', async () => {
      for (const [option, value] of [
        ['--answer', 'uninstal=1'],
        ['--accept', 'x.key'],
        ['--secret-env', 'other=K'],
        ['--only', 'stack/web'],
      ] as const) {
        const outcome = await run([...to, '--yes', option, value], world({ env }, asking));
        assert.equal(outcome.code, 2, option);
        assert.match(outcome.err, /\[cli\.usage\]/);
        assert.equal(paramsOfCall(outcome, 'restore'), undefined);
      }
    });
  });
});
