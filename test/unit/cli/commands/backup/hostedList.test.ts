import assert from 'node:assert/strict';
import { coreErrors } from '../../../../../src/core/errors';
import type { HostedBackup } from '../../../../../src/core/model/model';
import type { HostedRestorePlan, PlanLine, RemovePlan } from '../../../../../src/core/model/plan';
import type { BackupPlan } from '../../../../../src/core/ports';
import type { Cli } from '../../../../../src/cli/cli';
import { listAllHostedBackups } from '../../../../../src/cli/lookup/hostedBackups';
import { formatProgressLine } from '../../../../../src/cli/terminal/terminalProgress';
import {
  backup as stored,
  type CliScenario,
  cluster,
  ID,
  paramsOfCall,
  platform,
  run,
} from '../../mocks';

const ready: HostedBackup = {
  id: 'aaaaaa1111',
  name: 'nightly',
  group: 'main',
  state: 'ready',
  stateText: 'CREATED',
  parts: [
    { name: 'marathon', state: 'failed', stateText: 'STATUS_ERROR', error: 'no room' },
    { name: 'zookeeper', state: 'ready', stateText: 'STATUS_READY' },
  ],
  restores: [
    {
      state: 'restoring',
      stateText: 'STATUS_RESTORING',
      at: '2026-11-21T11:00:00.000Z',
      parts: [{ name: 'marathon', state: 'unknown', stateText: 'STATUS_ODD' }],
    },
  ],
  automated: false,
  restore: true,
  created: '2026-11-20T12:00:00.000Z',
  bytes: 1_500_000,
  facts: [['Commit', 'abc']],
};
const twin: HostedBackup = {
  id: 'aaaaaa2222',
  name: 'nightly',
  group: 'feature/x',
  state: 'unknown',
  stateText: 'STATUS_ODD',
  automated: true,
  restore: 'The platform does not allow it.',
  facts: [],
};

const warning: PlanLine = { severity: 'warning', code: 'p.old', title: 'It is old' };
const question: PlanLine = {
  severity: 'info',
  code: 'p.target',
  title: 'It goes where it came from',
  questions: [{ answer: 'target', title: 'Another environment', value: 'stage' }],
};

function restorePlan(more: Partial<HostedRestorePlan> = {}): HostedRestorePlan {
  return {
    cluster: 'prod',
    system: 'platform',
    source: 'nightly',
    backup: ready,
    items: [question, warning],
    choices: {},
    possible: true,
    safetyBackup: true,
    fingerprint: 'f',
    ...more,
  };
}

interface MockResponses {
  listing?: { backups: HostedBackup[]; warnings: string[] };
  plan?: HostedRestorePlan;
  removal?: RemovePlan<HostedBackup>;
  backupPlan?: BackupPlan;
}

function world(
  { listing, plan = restorePlan(), removal, backupPlan = { items: [] } }: MockResponses = {},
  more: Partial<CliScenario> = {},
): CliScenario {
  return {
    config: { clusters: [cluster({ system: 'platform' })] },
    operations: {
      listHosted: () => Promise.resolve(listing ?? { backups: [ready, twin], warnings: [] }),
      planRestore: () => Promise.resolve(plan),
      restore: () =>
        Promise.resolve({ checks: [], hosted: { ...ready, parts: [] }, safetyBackup: 'S1' }),
      planHostedRemove: () => Promise.resolve(removal ?? { backup: ready, items: [warning] }),
      remove: () => Promise.resolve(),
      planBackup: () => Promise.resolve(backupPlan),
      backup: ({ mode }) =>
        Promise.resolve(mode === 'export' ? { backup: stored() } : { hosted: ready }),
    },
    ...more,
  };
}

const outline = ({ calls }: { calls: { name: string }[] }) =>
  calls.map(({ name }) => name).filter((name) => name !== 'readConfig');

describe('The listed commands for backups on a platform', () => {
  for (const line of [
    'list prod --platform',
    'list prod --state ready --wide',
    'show aaaaaa1111',
    'show nightly --cluster prod --group main',
    'restore aaaaaa1111 --yes',
    'restore nightly --to prod --group main --yes',
    'manage delete main/nightly --dry-run',
    'manage delete aaaaaa1111 --cluster prod --yes',
  ]) {
    it(`${line} finds the backup`, async () => {
      const now = await run(line.split(' '), world());
      assert.equal(now.code, 0, now.err);
      assert.match(now.out, /nightly|aaaaaa/);
    });
  }

  it('refuse a group that would have no effect', async () => {
    const { code, calls } = await run('manage delete nightly --group a --yes'.split(' '), world());
    assert.equal(code, 2);
    assert.deepEqual(outline({ calls }), []);
  });
});

describe('list and show on a platform', () => {
  it('list groups, components, restores, and whether each backup is restorable', async () => {
    const { out, err, code } = await run(['list', 'prod', '--platform'], world());
    assert.equal(code, 0, err);
    const [head, first, second] = out.split('\n');
    assert.match(
      head ?? '',
      /^ENVIRONMENT +ID +NAME +STATE +COMPONENTS +RESTORES +ORIGIN +CREATED +AGE +SIZE +RESTORABLE$/,
    );
    assert.match(
      first ?? '',
      /^main +aaaaaa1111 +nightly +ready +marathon: FAILED, zookeeper: ready +being restored +manual .* 1\.50 MB +yes$/,
    );
    assert.match(
      second ?? '',
      /^feature\/x +aaaaaa2222 +nightly +STATUS_ODD +- +- +automated +- +- +- +no$/,
    );
    assert.match(err, /marathon of nightly failed: no room/);
  });

  it('filter by group, label and state, and show all columns with --wide', async () => {
    const ids = async (...flags: string[]) =>
      (await run(['list', 'prod', '--platform', '-q', ...flags], world())).out;
    assert.equal(await ids('--group', 'main'), 'aaaaaa1111\n');
    assert.equal(await ids('--state', 'unknown'), 'aaaaaa2222\n');
    assert.equal(await ids('--label', 'night'), 'aaaaaa1111\naaaaaa2222\n');
    assert.equal(await ids('--label', 'ight'), '');
    const none = await run(['list', 'prod', '--platform', '--label', 'x'], world());
    assert.match(none.err, /None of the 2 backups/);
    const wide = await run(['list', 'prod', '--platform', '--wide'], world());
    assert.match(wide.out, /COMMIT\n.* abc\n.* -\n/);
    const json = await run(['list', 'prod', '--platform', '--group', 'main', '--json'], world());
    assert.deepEqual(JSON.parse(json.out), { cluster: 'prod', hosted: [ready], warnings: [] });
    const state = await run(['list', 'prod', '--platform', '--state', 'odd'], world());
    assert.equal(state.code, 2);
  });

  it('warn about environments that could not be listed', async () => {
    const listing = { backups: [ready], warnings: ['stage was not reached.'] };
    const { out, err, code } = await run(['list', 'prod', '--platform'], world({ listing }));
    assert.equal(code, 4);
    assert.match(err, /Warning: stage was not reached\./);
    assert.match(out, /aaaaaa1111/);
  });

  it('refuse --group if the cluster type has no groups', async () => {
    const outcome = await run(['list', 'prod', '--platform', '--group', 'x'], {
      ...world(),
      config: { clusters: [cluster({ system: 'keeping' })] },
    });
    assert.equal(outcome.code, 2);
    assert.deepEqual(outline(outcome), []);
  });

  it('show all details of one backup', async () => {
    const { out, code } = await run(['show', 'aaaaaa1', '--cluster', 'prod'], world());
    assert.equal(code, 0);
    for (const line of [
      /^ID +aaaaaa1111$/m,
      /^Backup of +main$/m,
      /^Ready$/m,
      /^Origin +manual$/m,
      /^Kept +Until /m,
      /^Size +1\.50 MB \(1500000 bytes\)$/m,
      /^Covers +One environment\.$/m,
      /^Commit +abc$/m,
      /^marathon +failed; no room$/m,
      /^Restore 1 from this backup: being restored\n +Time +2026-11-21 11:00:00Z \(1 hour ago\)$/m,
      /^ +marathon +STATUS_ODD$/m,
    ]) {
      assert.match(out, line);
    }
    const json = await run(['show', 'aaaaaa1111', '--cluster', 'prod', '--json'], world());
    assert.deepEqual(JSON.parse(json.out), { cluster: 'prod', hosted: ready });
  });

  it('find a backup by its group, and refuse an ambiguous name', async () => {
    const found = async (...argv: string[]) => {
      const outcome = await run(['show', '--json', '--cluster', 'prod', ...argv], world());
      return outcome.code === 0
        ? (JSON.parse(outcome.out) as { hosted: HostedBackup }).hosted.id
        : outcome.err;
    };
    assert.equal(await found('feature/x/nightly'), twin.id);
    assert.equal(await found('feature/x/aaaaaa'), twin.id);
    assert.equal(await found('nightly', '--group', 'main'), ready.id);
    assert.equal(await found('aaaaaa', '--group', 'feature/x'), twin.id);
    assert.match(await found('nightly'), /several.*main\/aaaaaa1111, feature\/x\/aaaaaa2222/);
    assert.match(await found('aaaaa', '--group', 'main'), /no backup \\"aaaaa\\" in main/);
    assert.match(await found('main/aaaaaa2222'), /core\.unknownBackup/);
  });

  it('accept only a full ID while some backups could not be listed', async () => {
    const listing = { backups: [ready], warnings: ['stage was not reached.'] };
    const short = await run(['show', 'aaaaaa', '--cluster', 'prod'], world({ listing }));
    assert.equal(short.code, 2);
    assert.match(short.err, /stage was not reached.*\nNext: .*: aaaaaa1111/);
    const whole = await run(['show', ready.id, '--cluster', 'prod'], world({ listing }));
    assert.equal(whole.code, 0);
    const none = await run(['show', 'bbbbbb', '--cluster', 'prod'], world({ listing }));
    assert.match(none.err, /Some backups could not be listed: stage/);
  });
});

describe('restore on a platform', () => {
  const argv = ['restore', 'main/nightly', '--to', 'prod'];

  it('prints the plan, and with --dry-run stops there', async () => {
    const outcome = await run([...argv, '--dry-run', '--verbose'], world());
    assert.equal(outcome.code, 0, outcome.err);
    assert.equal(
      outcome.out,
      `Restore plan: prod
Backup     nightly, on the platform
ID         aaaaaa1111
Backup of  main
Origin     manual
Created    2026-11-20 12:00:00Z (1 day ago)
Size       1.50 MB (1500000 bytes)

Ready to restore, with a warning: It is old

The platform makes a safety backup first.
WARNING: It is old [p.old]
note: It goes where it came from [p.target]
  Another environment: --answer target=stage
`,
    );
    assert.deepEqual(outline(outcome), ['listHosted', 'planRestore']);
  });

  it('restores what was planned, once the name of the cluster was typed', async () => {
    const outcome = await run(argv, world({}, { typed: 'prod' }));
    assert.equal(outcome.code, 0, outcome.err);
    const { plan } = paramsOfCall(outcome, 'restore') as { plan: unknown };
    assert.deepEqual(plan, restorePlan());
    assert.match(outcome.out, /Restored "prod" from nightly\.\n[^]*restore S1 --to prod --go-back/);
    const wrong = await run(argv, world({}, { typed: 'nightly' }));
    assert.equal(wrong.code, 130);
    assert.equal(paramsOfCall(wrong, 'restore'), undefined);
  });

  it('names what will be lost in the confirmation', async () => {
    const lost: PlanLine = { ...warning, title: 'Newer tasks are killed', destructive: true };
    const plan = restorePlan({ items: [lost, warning] });
    const outcome = await run(argv, world({ plan }, { typed: 'prod' }));
    assert.match(outcome.err, /Newer tasks are killed\.\nRestore nightly .*platform .*"prod"/);
  });

  it('fails before reading anything if it cannot ask for confirmation', async () => {
    const outcome = await run(argv, world());
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /cli\.confirmationNeeded/);
    assert.deepEqual(outline(outcome), []);
    const json = await run([...argv, '--yes', '--json'], world());
    assert.equal(json.code, 0, json.err);
    assert.deepEqual(JSON.parse(json.out), {
      plan: restorePlan(),
      restored: true,
      checks: [],
      hosted: { ...ready, parts: [] },
      safetyBackup: 'S1',
    });
  });

  it('passes answers and --no-safety-backup to the plan', async () => {
    const flags = ['--answer', 'target=stage', '--no-safety-backup', '--yes'];
    const plan = restorePlan({ safetyBackup: false });
    const outcome = await run([...argv, ...flags], world({ plan }));
    assert.equal(outcome.code, 0, outcome.err);
    const sent = paramsOfCall(outcome, 'planRestore') as Record<string, unknown>;
    assert.deepEqual(sent.source, { kind: 'hosted', id: ready.id, group: 'main' });
    assert.deepEqual(sent.choices, { answers: { target: 'stage' } });
    assert.equal(sent.safetyBackup, false);
    assert.match(outcome.out, /WARNING: No safety backup/);
  });

  it('refuses answers that the plan does not ask for', async () => {
    for (const flags of [
      ['--answer', 'traget=stage'],
      ['--accept', 'p.old'],
    ]) {
      const outcome = await run([...argv, ...flags, '--yes'], world());
      assert.equal(outcome.code, 2);
      assert.match(outcome.err, /does not ask for --(answer traget|accept p\.old)/);
      assert.equal(paramsOfCall(outcome, 'restore'), undefined);
    }
  });

  it('asks for the answer to a blocker, and plans again with it', async () => {
    const target = {
      answer: 'target',
      title: 'Where to',
      options: [{ value: 'stage', label: '' }],
    };
    const open: PlanLine = {
      severity: 'blocker',
      code: 'p.gone',
      title: 'main is gone',
      questions: [target],
    };
    const told = world({}, { typed: 'stage\nprod' });
    told.operations = {
      ...told.operations,
      planRestore: ({ choices }) =>
        Promise.resolve(
          choices?.answers?.['target'] === 'stage'
            ? restorePlan({ choices })
            : restorePlan({ items: [open], possible: false }),
        ),
    };
    const outcome = await run(argv, told);
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.err, /main is gone.*Where to \(e\.g\. stage\).*: /s);
    const { plan } = paramsOfCall(outcome, 'restore') as { plan: HostedRestorePlan };
    assert.deepEqual(plan.choices.answers, { target: 'stage' });
    const left = await run(argv, { ...told, typed: '' });
    assert.equal(left.code, 3, left.err);
  });

  it('refuses a blocked plan with exit code 3, even with --yes', async () => {
    const blocker: PlanLine = { severity: 'blocker', code: 'p.no', title: 'No', detail: 'Wait.' };
    const plan = restorePlan({ items: [blocker], possible: false, noSafetyBackup: 'It is off.' });
    for (const flag of ['--dry-run', '--yes']) {
      const outcome = await run([...argv, flag, '--json'], world({ plan }));
      assert.equal(outcome.code, 3);
      assert.match(outcome.err, /core\.notRestorable.*Wait\./);
      assert.deepEqual(JSON.parse(outcome.out), { plan, restored: false });
      assert.equal(paramsOfCall(outcome, 'restore'), undefined);
    }
    const possible = restorePlan({ safetyBackup: false, noSafetyBackup: 'It is off.' });
    const outcome = await run([...argv, '--dry-run'], world({ plan: possible }));
    assert.match(outcome.out, /No safety backup: It is off\./);
  });
});

describe('manage delete on a platform', () => {
  const argv = ['manage', 'delete', ready.id, '--cluster', 'prod'];

  it('shows what would be deleted, and stops there with --dry-run', async () => {
    const outcome = await run([...argv, '--dry-run'], world());
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.out, /^Plan: delete a backup .*"prod"/);
    assert.match(outcome.out, /ID +aaaaaa1111[\s\S]*WARNING: It is old \[p\.old\]/);
    assert.equal(paramsOfCall(outcome, 'remove'), undefined);
  });

  it('deletes the backup once the end of its ID is typed', async () => {
    const outcome = await run(argv, world({}, { typed: 'aa1111' }));
    assert.equal(outcome.code, 0, outcome.err);
    const { plans } = paramsOfCall(outcome, 'remove') as { plans: RemovePlan[] };
    assert.deepEqual(plans, [{ backup: ready, items: [warning] }]);
    assert.match(outcome.out, /Deleted aaaaaa1111 \(nightly\)\./);
    const wrong = await run(argv, world({}, { typed: 'prod' }));
    assert.equal(wrong.code, 130);
    assert.equal(paramsOfCall(wrong, 'remove'), undefined);
    const mute = await run(argv, world());
    assert.equal(mute.code, 2);
    assert.deepEqual(outline(mute), []);
  });

  it('refuses a blocked plan with exit code 3', async () => {
    const blocker: PlanLine = { severity: 'blocker', code: 'p.busy', title: 'It is being made' };
    const removal = { backup: ready, items: [blocker] };
    const outcome = await run([...argv, '--yes', '--json'], world({ removal }));
    assert.equal(outcome.code, 3);
    assert.match(outcome.err, /core\.notRemovable.*It is being made/);
    assert.deepEqual(JSON.parse(outcome.out), { plan: removal, deleted: false });
    assert.equal(paramsOfCall(outcome, 'remove'), undefined);
  });
});

describe('backup on a platform that stores its own backups', () => {
  it('makes the backup on the platform by default, with --on and --answer', async () => {
    const backupPlan = { items: [question] };
    const argv = ['backup', 'prod', '--on', 'stage', '--answer', 'target=stage'];
    const outcome = await run(argv, world({ backupPlan }));
    assert.equal(outcome.code, 0, outcome.err);
    const { on, answers } = paramsOfCall(outcome, 'backup') as Record<string, unknown>;
    assert.deepEqual({ on, answers }, { on: 'stage', answers: { target: 'stage' } });
    const plan = paramsOfCall(outcome, 'planBackup') as Record<string, unknown>;
    assert.deepEqual(plan.answers, { target: 'stage' });
    assert.match(outcome.err, /--answer target=stage/);
    assert.match(
      outcome.err,
      /Covers: One environment\.\n.* on the platform, not in the backup folder\./,
    );
    assert.match(outcome.out, /^Backed up "prod": aaaaaa1111, ready, main, 1\.50 MB\n/);
  });

  it('refuses answers that the plan does not ask for', async () => {
    for (const system of ['platform', 'keeping']) {
      const outcome = await run(['backup', 'prod', '--answer', 'a=b'], {
        ...world(),
        config: { clusters: [cluster({ system })] },
      });
      assert.equal(outcome.code, 2);
      assert.match(outcome.err, /backup does not ask for --answer a/);
      assert.equal(paramsOfCall(outcome, 'backup'), undefined);
    }
  });

  it('asks for confirmation if the new backup replaces an older one', async () => {
    const lost = { ...warning, title: 'nightly of 20 November goes', destructive: true };
    const told = { backupPlan: { items: [lost] } };
    const mute = await run(['backup', 'prod'], world(told));
    assert.equal(mute.code, 2);
    assert.match(mute.err, /nightly of 20 November goes.*cli\.confirmationNeeded/s);
    assert.equal(paramsOfCall(mute, 'backup'), undefined);
    const no = await run(['backup', 'prod'], world(told, { typed: 'no' }));
    assert.equal(no.code, 130);
    assert.equal(paramsOfCall(no, 'backup'), undefined);
    const yes = await run(['backup', 'prod'], world(told, { typed: 'prod' }));
    assert.equal(yes.code, 0, yes.err);
    assert.equal((await run(['backup', 'prod', '--yes'], world(told))).code, 0);
    assert.equal((await run(['backup', 'prod', '--dry-run'], world(told))).code, 0);
  });

  it('accepts --on only in modes that support it', async () => {
    const outcome = await run(['backup', 'prod', '--mode', 'export', '--on', 'x'], {
      ...world(),
      config: { clusters: [cluster({ system: 'exporting' })] },
    });
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /in mode "export"/);
  });

  it('makes an export with --mode export', async () => {
    const outcome = await run(['backup', 'prod', '--mode', 'export'], {
      ...world(),
      config: { clusters: [cluster({ system: 'exporting' })] },
    });
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.out, /^Exported "prod": /);
  });
});

describe('backups on a platform, in the general commands', () => {
  const both = (told?: MockResponses) => ({
    ...world(told, { backups: [stored()] }),
    config: { clusters: [cluster({ system: 'exporting' })] },
  });

  it('are listed below the local backups, and in their own JSON field', async () => {
    const { out, err, code } = await run(['list', 'prod'], both());
    assert.equal(code, 0, err);
    assert.match(out, /^ID .*\n01M.*\n\nBackups of "prod", over there:\nID .*\naaaaaa1111 /s);
    const json = await run(['list', '--json'], both());
    const { backups, hosted } = JSON.parse(json.out) as Record<string, unknown[]>;
    assert.equal(backups?.length, 1);
    assert.deepEqual(hosted, [{ cluster: 'prod', backups: [ready, twin], warnings: [] }]);
    const quiet = await run(['list', '-q'], both());
    assert.equal(quiet.out, `${ID}\n`);
    assert.equal(paramsOfCall(quiet, 'listHosted'), undefined);
  });

  it('leave the others listed if they cannot be loaded, and the command ends with 4', async () => {
    const world = both();
    const failure = coreErrors.unexpected({ message: 'No route.' });
    world.operations = { ...world.operations, listHosted: () => Promise.reject(failure) };
    const { out, err, code } = await run(['list'], world);
    assert.equal(code, 4);
    assert.match(out, /^ID .*\n01M/);
    assert.match(err, /Not listed: .*"prod".* over there.* No route\./);
    const json = await run(['list', '--json'], world);
    assert.match(json.out, /"error": \{\s*"code": "core.unexpected"/);
  });

  it('end the list with 4 if an environment could not be listed', async () => {
    const listing = { backups: [ready], warnings: ['stage was not reached.'] };
    const { out, err, code } = await run(['list'], both({ listing }));
    assert.equal(code, 4);
    assert.match(out, /aaaaaa1111/);
    assert.match(err, /stage was not reached\./);
  });

  it('are waited for only until a timeout', async () => {
    const waiting = new Promise<never>(() => undefined);
    const cli = {
      configuration: () => Promise.resolve({ clusters: [cluster({ system: 'platform' })] }),
      services: {
        system: () => Promise.resolve(platform),
        systems: () => Promise.resolve([platform]),
      },
      operations: () => Promise.resolve({ listHosted: () => waiting }),
      context: { signal: new AbortController().signal },
      terminal: { env: {} },
    } as unknown as Cli;
    const [list] = await listAllHostedBackups(cli, undefined, 5);
    assert.match(list?.error?.message ?? '', /platform of "prod"/);
  });

  it('are shown, restored and deleted by the same commands', async () => {
    const shown = await run(['show', 'aaaaaa1'], world());
    assert.equal(shown.code, 0, shown.err);
    assert.match(shown.out, /^ID +aaaaaa1111$/m);
    const restored = await run(['restore', ready.id, '--to', 'prod', '--yes'], world());
    assert.equal(restored.code, 0, restored.err);
    assert.match(restored.out, /Restored "prod" from nightly\./);
    const deleted = await run(['manage', 'delete', ready.id, '--yes'], world());
    assert.equal(deleted.code, 0, deleted.err);
    assert.match(deleted.out, /Deleted aaaaaa1111/);
    assert.equal((await run(['manage', 'delete', 'aaaaaa', '--yes'], world())).code, 2);
  });

  it('cannot be verified or exported, and the error points to "list"', async () => {
    for (const argv of [
      ['verify', ready.id],
      ['export', ready.id, '.'],
    ]) {
      const outcome = await run(argv, world());
      assert.equal(outcome.code, 2);
      assert.match(outcome.err, /list prod --platform/);
    }
  });

  it('refuse options that apply only to local backups', async () => {
    const argv = ['restore', ready.id, '--to', 'prod', '--yes', '--only', 'stack/web'];
    const outcome = await run(argv, world());
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /--only has no effect/);
    assert.deepEqual(outline(outcome), []);
  });

  it('are not mentioned if no cluster has such a type', async () => {
    const outcome = await run(['verify', 'zzzzzz'], {});
    assert.doesNotMatch(outcome.err, /--platform/);
  });
});

describe('progress in percent on a terminal', () => {
  it('is shown only as a percentage', () => {
    const update = { phase: 'Restoring', done: 35, unit: 'percent' as const };
    const line = 'Restoring  [#######.............]   35%';
    assert.equal(formatProgressLine(update, { perSecond: 2 }), line);
    assert.equal(formatProgressLine({ ...update, total: 100 }, { perSecond: 2 }), line);
  });
});
