import assert from 'node:assert/strict';
import { type CliScenario, cluster, paramsOfCall, run } from '../../mocks';
import type { RetentionPlan, RetentionSettings } from '../../../../../src/core/ports';

const settings: RetentionSettings = {
  kinds: [
    {
      id: 'production',
      title: 'Production',
      policy: { schedules: [{ interval: '1d', count: 2 }] },
      isDefault: true,
      existing: [
        { id: 'bk3', created: '2026-11-21T03:00:00Z', automated: true, group: 'main' },
        { id: 'bk2', created: '2026-11-20T09:00:00Z', automated: false, group: 'main' },
        { id: 'bk1', created: '2026-11-20T03:00:00Z', automated: true, group: 'main' },
      ],
    },
    {
      id: 'staging',
      title: 'Staging',
      policy: { schedules: [], manualCount: 2, maxBackups: 5 },
      isDefault: false,
    },
  ],
  editable: true,
};

const plan: RetentionPlan = {
  change: { kind: 'production', policy: { schedules: [] } },
  before: '{\n  "data_retention": null\n}\n',
  after: '{\n  "data_retention": {}\n}\n',
  request: 'PATCH /projects/p/settings\n{\n  "data_retention": {}\n}\n',
  items: [
    {
      severity: 'warning',
      code: 'platform.goes',
      title: '1 backup of main will be deleted earlier: bk1 at once',
      destructive: true,
    },
  ],
  fingerprint: 'f',
};

function world(
  more: Partial<CliScenario> = {},
  operations: CliScenario['operations'] = {},
): CliScenario {
  return {
    config: { clusters: [cluster({ system: 'platform' })] },
    operations: {
      retention: () => Promise.resolve(settings),
      planRetention: ({ change }) => Promise.resolve({ ...plan, change }),
      writeRetention: () => Promise.resolve(settings),
      ...operations,
    },
    ...more,
  };
}

const blocked = () =>
  Promise.resolve({
    ...plan,
    items: [{ severity: 'blocker' as const, code: 'platform.locked', title: 'It is locked' }],
  });
const DAILY = ['manage', 'retention', 'set', 'prod', '--kind', 'production', '--schedule', '1d=7'];

describe('retention on the command line', () => {
  it('shows the policy of each environment type, and marks the default', async () => {
    const { out, code, err } = await run(['manage', 'retention', 'show', 'prod'], world());
    assert.equal(code, 0, err);
    assert.match(out, /^KIND +AUTOMATED +MANUAL +MAXIMUM +EXISTING +POLICY$/m);
    assert.match(out, /^production +1d=2 +default +default +2 automated, 1 manual +default$/m);
    assert.match(out, /^staging +none +2 +5 +unknown +own$/m);
    const json = await run(['manage', 'retention', 'show', 'prod', '--json'], world());
    assert.deepEqual(JSON.parse(json.out), { cluster: 'prod', ...settings });
  });

  it('says why it can not be changed', async () => {
    const locked = {
      retention: () => Promise.resolve({ ...settings, editable: 'The plan lacks it' }),
    };
    const { err } = await run(['manage', 'retention', 'show', 'prod'], world({}, locked));
    assert.match(err, /can't be changed: The plan lacks it/);
  });

  it('previews a proposed policy for each month of a year, and sends nothing', async () => {
    const argv = [
      'manage',
      'retention',
      'preview',
      'prod',
      '--schedule',
      '1d=7',
      '--schedule',
      '1M=12',
    ];
    const outcome = await run([...argv, '--manual-count', '2'], world());
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.out, /^Production: 7 daily, 12 monthly; 2 manual\.$/m);
    // Seven days, the months before, and the one made by hand.
    assert.match(outcome.out, /^2026-11-30 +8 +1 +2026-11-20 +manual 1, 1d 7, 1M 1$/m);
    assert.match(outcome.out, /^2027-02-28 +11 +1 +2026-11-20 +manual 1, 1M 4, 1d 7$/m);
    assert.equal(outcome.out.match(/^20\d\d-\d\d-\d\d /gm)?.length, 12);
    assert.match(outcome.out, /^2027-10-31 /m);
    assert.match(outcome.err, /estimate in UTC/);
    assert.deepEqual(
      outcome.calls.map(({ name }) => name).filter((name) => /etention/.test(name)),
      ['retention'],
    );
  });

  it('lists the backups at a date, with the rule that keeps each', async () => {
    const argv = [
      'manage',
      'retention',
      'preview',
      'prod',
      '--schedule',
      '1d=2',
      '--at',
      '2026-11-22',
    ];
    const { out, code, err } = await run(argv, world());
    assert.equal(code, 0, err);
    assert.match(out, /^At the end of 2026-11-22: 3 backups$/m);
    assert.match(out, /^2026-11-22 03:00:00Z +future +every day$/m);
    assert.match(out, /^2026-11-21 03:00:00Z +bk3 +every day$/m);
    assert.match(out, /^2026-11-20 09:00:00Z +bk2 +manual or safety backup$/m);
    const json = await run([...argv, '--json'], world());
    const { previews, kind } = JSON.parse(json.out) as {
      kind: string;
      previews: { group: string; at: { at: string; backups: { id: string }[] }[] }[];
    };
    assert.equal(kind, 'production');
    assert.equal(previews[0]?.group, 'main');
    assert.deepEqual(
      previews[0].at[0]?.backups.slice(0, 2).map(({ id }) => id),
      ['bk2', 'bk3'],
    );
    assert.match(json.out, /"heldBy":[^]*"holds":/);
    assert.doesNotMatch(json.out, /keptBy|keepReasons/);
  });

  it('refuses a preview if the platform does not report its policy', async () => {
    const kinds = settings.kinds.map((kind) => ({ ...kind, isUnknown: true as const }));
    const fixedPlan = world({}, { retention: () => Promise.resolve({ ...settings, kinds }) });
    const shown = await run(['manage', 'retention', 'show', 'prod'], fixedPlan);
    assert.match(shown.out, /^production +unknown +default +default /m);
    const { code, err } = await run(['manage', 'retention', 'preview', 'prod'], fixedPlan);
    assert.equal(code, 2);
    assert.match(err, /no policy was set/);
  });

  it('previews an environment type whose backups could not be listed, and says so', async () => {
    const { out, err } = await run(
      ['manage', 'retention', 'preview', 'prod', '--kind', 'staging'],
      world(),
    );
    assert.match(err, /could not be listed/);
    assert.match(out, /^2026-12-31 +0 +0 +- +-$/m);
  });

  it('refuses invalid options before it plans a change', async () => {
    const cases: [string[], RegExp][] = [
      [['preview', 'prod', '--schedule', '1m=7'], /capital M/],
      [['preview', 'prod', '--schedule', '1d=0'], /1 or more/],
      [['preview', 'prod', '--schedule', '1d'], /INTERVAL=COUNT/],
      [['preview', 'prod', '--schedule', '1d=1', '--schedule', '1d=2'], /twice/],
      [['preview', 'prod', '--at', '2027-02-30'], /YYYY-MM-DD/],
      [['preview', 'prod', '--at', '2020-01-01'], /from today/],
      [['preview', 'prod', '--kind', 'test'], /production, staging/],
      [
        ['preview', 'prod', '--manual-count', '9', '--max-backups', '3'],
        /maximum of all backups \(3\)/,
      ],
      [['set', 'prod', '--kind', 'production', '--yes'], /--without-schedules/],
      [
        [
          'set',
          'prod',
          '--kind',
          'production',
          '--schedule',
          '1d=7',
          '--without-schedules',
          '--yes',
        ],
        /not both/,
      ],
    ];
    for (const [argv, text] of cases) {
      const outcome = await run(['manage', 'retention', ...argv], world());
      assert.equal(outcome.code, 2, argv.join(' '));
      assert.match(outcome.err, text);
      assert.equal(paramsOfCall(outcome, 'planRetention'), undefined);
    }
    const other = await run(['manage', 'retention', 'show', 'prod'], {});
    assert.equal(other.code, 2);
    assert.match(other.err, /core\.unsupported/);
  });

  it('sets a policy after it shows the diff and the exact request, and the name is typed', async () => {
    const outcome = await run([...DAILY, '--manual-count', '3'], world({ typed: 'prod' }));
    assert.equal(outcome.code, 0, outcome.err);
    const { change } = paramsOfCall(outcome, 'planRetention') as { change: unknown };
    assert.deepEqual(change, {
      kind: 'production',
      policy: { schedules: [{ interval: '1d', count: 7 }], manualCount: 3 },
    });
    assert.match(
      outcome.out,
      /^WARNING: 1 backup of main will be deleted earlier: bk1 at once \[platform\.goes\]$/m,
    );
    assert.match(outcome.out, /^- +"data_retention": null$/m);
    assert.match(outcome.out, /^\+ +"data_retention": \{\}$/m);
    assert.match(outcome.out, /^Will be sent:\n {2}PATCH \/projects\/p\/settings\n {2}\{$/m);
    assert.match(outcome.err, /bk1 at once\. The settings of "prod"/);
    const written = paramsOfCall(outcome, 'writeRetention') as { plan: RetentionPlan };
    assert.deepEqual(written.plan, { ...plan, change });
    assert.match(outcome.out, /settings were changed.*\nKIND/);
  });

  it('sends nothing with --dry-run, without a confirmation, or if the wrong text is typed', async () => {
    const dry = await run([...DAILY, '--dry-run'], world());
    assert.equal(dry.code, 0, dry.err);
    assert.equal(paramsOfCall(dry, 'writeRetention'), undefined);
    const mute = await run(DAILY, world());
    assert.equal(mute.code, 2);
    assert.match(mute.err, /cli\.confirmationNeeded/);
    const wrong = await run(DAILY, world({ typed: 'production' }));
    assert.equal(wrong.code, 130);
    for (const outcome of [mute, wrong])
      assert.equal(paramsOfCall(outcome, 'writeRetention'), undefined);
  });

  it('shows a blocker and exits with 3, even with --yes', async () => {
    for (const more of ['--yes', '--dry-run']) {
      const outcome = await run([...DAILY, more], world({}, { planRetention: blocked }));
      assert.equal(outcome.code, 3);
      assert.match(outcome.out, /^BLOCKED: It is locked/m);
      assert.match(outcome.err, /core\.badRetention/);
      assert.equal(paramsOfCall(outcome, 'writeRetention'), undefined);
    }
  });

  it('prints the plan and the result as JSON', async () => {
    const { out, code } = await run([...DAILY, '--yes', '--json'], world());
    assert.equal(code, 0);
    const policy = { schedules: [{ interval: '1d', count: 7 }] };
    const change = { kind: 'production', policy };
    assert.deepEqual(JSON.parse(out), {
      cluster: 'prod',
      plan: { ...plan, change },
      written: true,
      settings,
    });
  });
});
