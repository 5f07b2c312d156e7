import assert from 'node:assert/strict';
import { machineZone } from '../../../../src/core/time/timeZone';
import type { HostedBackup } from '../../../../src/core/model/model';
import { change, itemisedPlan } from '../../../support/pages/samplePlans';
import { backup, type CliScenario, cluster, ID, OTHER_ID, paramsOfCall, run } from '../mocks';

const DAMAGED = '01M7ZEBKDDDDDDDDDDDDDDDDDD';
const STAGING = '01M7ZEBKSSSSSSSSSSSSSSSSSS';
const SAFETY = '01M7ZEBKFFFFFFFFFFFFFFFFFF';
const backups = [
  backup({ id: OTHER_ID, file: 'old.snap', created: '2026-11-18T12:00:00.000Z' }),
  backup({
    id: DAMAGED,
    created: '2026-11-19T12:00:00.000Z',
    verification: { at: '2026-11-20T12:00:00.000Z', by: '1', result: 'damaged' },
  }),
  backup(),
  backup({ id: STAGING, cluster: 'staging', created: '2026-11-17T12:00:00.000Z' }),
];
const two = { config: { clusters: [cluster(), cluster({ name: 'staging' })] } };
const call = (line: string, world: CliScenario = {}) => run(line.split(' '), { backups, ...world });

/** Returns the IDs of the backups that a command pins or changes. */
async function pinned(line: string, world?: CliScenario): Promise<string[]> {
  const operations = { pin: () => Promise.resolve(backup()) };
  const { calls, code, err } = await call(`manage pin ${line}`, { ...world, operations });
  assert.equal(code, 0, err);
  return calls.flatMap(({ name, p }) => (name === 'pin' ? (p as { id: string }).id : []));
}

describe('--at', () => {
  it('says which backup is used and which was skipped, even with --quiet', async () => {
    const { code, err } = await call('show prod --at 2026-11-19T14:00 --quiet');
    assert.equal(code, 0);
    const [skipped = '', used = '', ...rest] = err.split('\n');
    assert.match(skipped, new RegExp(`^Warning: Skipped 1 .*${DAMAGED} \\(damaged\\)`));
    assert.match(used, new RegExp(`^Using .*${OTHER_ID} .*"prod".* 2026-11-18 12:00:00`));
    assert.match(used, /\b1 day before 2026-11-19 14:00:00 \(UTC\).* next .*2026-11-20 12:00:00/);
    assert.deepEqual(rest, ['']);
  });

  it('uses the time zone of the policy, and adds the choice to the JSON', async () => {
    const policy = { schedules: [], timeZone: 'Europe/Berlin' };
    const config = { clusters: [cluster({ policy })] };
    const { out, err } = await call('manage label prod good --at 2026-11-20T12:30 --json', {
      config,
    });
    for (const line of err.trim().split('\n')) JSON.parse(line);
    const document = JSON.parse(out) as { backup: object; usedBackups: unknown };
    assert.match(JSON.stringify(document.backup), new RegExp(`${OTHER_ID}.*"label":"good"`));
    assert.deepEqual(document.usedBackups, [
      {
        cluster: 'prod',
        at: '2026-11-20T11:30:00.000Z',
        timeZone: 'Europe/Berlin',
        id: OTHER_ID,
        created: '2026-11-18T12:00:00.000Z',
        olderBySeconds: 171_000,
        skipped: [{ id: DAMAGED, created: '2026-11-19T12:00:00.000Z', reason: 'damaged' }],
      },
    ]);
  });

  it('takes a time in words, and says which time that is', async () => {
    const { err } = await run(['show', 'prod', '--at', 'yesterday 10:00 (UTC)'], { backups });
    assert.match(err, /from 2026-11-18 12:00:00Z, .* before 2026-11-20 10:00:00 \(UTC\)/);
  });

  it('reads words in the cluster’s zone, in a script as in a terminal', async () => {
    const zone = process.env['TZ'] ?? machineZone();
    process.env['TZ'] = 'Asia/Tokyo';
    try {
      const argv = ['show', 'prod', '--at', '20 Nov 10:00'];
      for (const options of [{ backups }, { backups, typed: '' }]) {
        const { err } = await run(argv, options);
        assert.match(err, /before 2026-11-20 10:00:00 \(UTC\)/);
        assert.doesNotMatch(err, /Tokyo|In a script/);
        // It is 21:00 in Tokyo, so this time is in the future only in the cluster's zone.
        assert.match((await run(argv.with(3, 'today 20:00'), options)).err, /in the future/);
      }
      const named = await run(argv.with(3, '2026-11-20 10:00:00 (Asia/Tokyo)'), { backups });
      assert.match(named.err, /before 2026-11-20 01:00:00 \(UTC\)/);
    } finally {
      // On Windows, deleting the variable does not bring the zone back.
      process.env['TZ'] = zone;
    }
  });

  it('pairs clusters and times in order', async () => {
    const early = '--at 2026-11-18';
    const late = '--at 2026-11-20';
    assert.deepEqual(await pinned(`${late} ${early}`), [ID, OTHER_ID]);
    assert.deepEqual(await pinned(`prod ${early} ${late}`, two), [OTHER_ID, ID]);
    assert.deepEqual(await pinned(`staging prod ${late} ${early}`, two), [STAGING, OTHER_ID]);
    assert.deepEqual(await pinned(`prod staging ${late}`, two), [ID, STAGING]);
    assert.deepEqual(await pinned(`${STAGING} prod ${early}`, two), [STAGING, OTHER_ID]);
  });

  it('warns if two times select the same backup', async () => {
    const { err } = await call('diff prod --at 2026-11-18 --at 2026-11-19T10:00');
    assert.match(err, /Warning: Two times select the same backup/);
  });

  it('takes the cluster from --to, unless another one is named', async () => {
    for (const [named, id] of [
      ['', STAGING],
      [' prod', ID],
    ]) {
      const outcome = await call(`restore${named} --to staging --at 2026-11-20 --dry-run`, two);
      const { source } = paramsOfCall(outcome, 'planRestore') as { source: unknown };
      assert.deepEqual(source, { kind: 'backup', backupFolder: '/vault', id });
    }
  });

  it('still shows what it deletes, and asks for confirmation', async () => {
    const { code, err, calls } = await call('manage delete prod --at 2026-11-18', { typed: 'no' });
    assert.equal(code, 130);
    assert.match(err, new RegExp(`Using backup ${OTHER_ID}[^]*Type YYYYYY to confirm`));
    assert.ok(!calls.some(({ name }) => name === 'remove'));
  });

  it('refuses unclear arguments, and says what to do', async () => {
    const problems = [{ cluster: 'broken', offset: 0, line: 1, message: 'No address.' }];
    const broken = { config: { problems } };
    for (const [line, message, world] of [
      ['show --at 2026-11-20', /needs a cluster.*\n.*has prod and staging/, two],
      ['show --at 2026-11-20', /needs a cluster/, broken],
      ['ls broken --at 2026-11-20', /No address/, broken],
      ['manage delete prdo --yes --at 2026-11-20', /no cluster "prdo"/],
      ['diff eaya38 --at 2026-11-20', /no cluster "eaya38"/],
      ['show prod eaya38 --at 2026-11-20', /Too many arguments/],
      ['show prod --at 2026-11-19 --at 2026-11-20', /more --at options than backups/],
      ['manage label prod --at 2026-11-20', /Missing required argument 'label'/],
      ['manage label', /Missing required argument 'backup'/],
      ['verify prod --due --at 2026-11-20', /cannot be used with/],
      ['show prod --at banana', /not a valid time.*\nNext: Write it like/],
      [
        'show prod --at 2062-11-20',
        /in the future.*\nNext: Use an earlier time.*\(Europe\/Berlin\)/,
      ],
      ['show prod --at 2026-11-01', /no backup of "prod".*\nNext: Use 2026-11-18 12:00:00Z or/],
    ] as const) {
      const { code, err } = await call(line, world);
      assert.equal(code, 2, line);
      assert.match(err, message, line);
    }
  });

  describe('on a platform', () => {
    const hosted = (id: string, group: string, day: number): HostedBackup => ({
      id,
      name: id,
      group,
      state: 'ready',
      stateText: 'CREATED',
      facts: [],
      created: `2026-11-${day}T12:00:00.000Z`,
    });
    const main = [hosted('new', 'main', 20), hosted('old', 'main', 18)];
    const world = (list: HostedBackup[]): CliScenario => ({
      config: { clusters: [cluster({ system: 'platform' })] },
      operations: { listHosted: () => Promise.resolve({ backups: list, warnings: [] }) },
    });

    it('selects among the backups on the platform', async () => {
      for (const line of ['show prod', 'show prod --platform', 'show']) {
        const { out, err } = await call(`${line} --at 2026-11-19 --json`, world(main));
        assert.deepEqual((JSON.parse(out) as { hosted: unknown }).hosted, main[1], err);
      }
      const outcome = await call('restore prod --at 2026-11-19 --dry-run', world(main));
      const { source } = paramsOfCall(outcome, 'planRestore') as { source: unknown };
      assert.deepEqual(source, { kind: 'hosted', id: 'old', group: 'main' });
    });

    it('never guesses the environment', async () => {
      const both = world([hosted('other', 'test', 19), ...main]);
      const refused = await call('manage delete prod --at 2026-11-19 --yes', both);
      assert.equal(refused.code, 2);
      assert.match(refused.err, /several groups: test and main.*\n.*--group NAME/);
      const { err } = await call('show prod --group main --at 2026-11-19', both);
      assert.match(err, /^Using backup old /);
    });
  });
});

describe('A cluster in the position of a backup', () => {
  const newer = [
    backup({ id: SAFETY, created: '2026-11-21T11:00:00.000Z', origin: { kind: 'safety' } }),
    backup({
      id: DAMAGED,
      created: '2026-11-21T10:00:00.000Z',
      verification: { at: '2026-11-21T10:30:00.000Z', by: '1', result: 'damaged' },
    }),
  ];
  const world = { backups: [...newer, backup()] };

  it('is its newest restorable backup, and the output says so', async () => {
    for (const [line, operation] of [
      ['restore prod --dry-run', 'planRestore'],
      ['cat prod kv/a', 'contentsOpen'],
      ['verify prod --restore', 'rehearse'],
    ] as const) {
      const outcome = await call(line, world);
      assert.equal((paramsOfCall(outcome, operation) as { source: { id: string } }).source.id, ID);
      assert.match(outcome.err, new RegExp(`${DAMAGED} \\(damaged\\).*\nUsing backup ${ID} from `));
    }
    const { out } = await call('show prod --json', world);
    const { usedBackups } = JSON.parse(out) as { usedBackups: { id: string }[] };
    assert.deepEqual(
      usedBackups.map(({ id }) => id),
      [ID],
    );
  });

  it('has the same ID and time in the announcement, the list and the plan', async () => {
    const config = { clusters: [cluster({ policy: { timeZone: 'Europe/Berlin' } })] };
    const created = '2026-11-20 12:00:00Z';
    const planRestore = () =>
      Promise.resolve({
        ...itemisedPlan([change('service/a')]),
        backupId: ID,
        contentTime: backup().manifest.created,
      });
    const restore = () => Promise.resolve({ checks: [] });
    const scenario = { config, backups: [backup()], operations: { planRestore, restore } };
    const { out, err } = await call('restore prod --yes', scenario);
    assert.match(err, new RegExp(`^Using backup ${ID} from ${created},`));
    assert.match(out, new RegExp(`Backup +${created}.*${ID}[^]*from backup ${ID}\\.`));
    assert.match((await call('list', scenario)).out, new RegExp(`${ID} +prod +${created}`));
  });

  it('is its newest backup in any state for verify, and a safety backup only if there is no other', async () => {
    for (const [listed, id] of [
      [[...newer, backup()], DAMAGED],
      [newer.slice(0, 1), SAFETY],
    ] as const) {
      const outcome = await call('verify prod', { backups: [...listed] });
      const { source } = paramsOfCall(outcome, 'verify') as { source: { id: string } };
      assert.equal(source.id, id);
    }
  });

  it('fails with the reason of the verdict if no backup is restorable', async () => {
    const { code, err } = await call('restore prod --yes', { backups: newer });
    assert.equal(code, 2);
    assert.match(err, new RegExp(`${DAMAGED} .* is damaged.*\nNext: Make a backup`));
  });

  it('is refused by the commands that change a backup', async () => {
    for (const line of ['manage delete prod --yes', 'manage unpin prod']) {
      const { code, err } = await call(line);
      assert.equal(code, 2);
      assert.match(err, /"prod" is a cluster.*\nNext: Use an ID .*--at TIME/);
    }
  });
});

describe('list', () => {
  it('takes a time with --at, and an address with --copies', async () => {
    const printed = async (options: string) => (await call(`list prod -q ${options}`)).out;
    assert.equal(await printed('--at 2026-11-19'), `${DAMAGED}\n${OTHER_ID}\n`);
    assert.match((await call('list prod --at banana')).err, /not a valid time/);
    assert.match(await printed('--copies s3://bucket'), /^\/vault\/prod\//);
  });

  it('takes times in words, and says how it has read them', async () => {
    const list = (...options: string[]) => run(['list', 'prod', ...options], { backups });
    const period = ['--since', 'yesterday (UTC)', '--at', 'yesterday 14:00 (UTC)'];
    const { out, err } = await list('-q', ...period);
    assert.equal(out, `${ID}\n`);
    assert.match(err, /since 2026-11-20 00:00:00 \(UTC\) until 2026-11-20 14:00:00 \(UTC\)/);
    const { periods } = JSON.parse((await list('--json', ...period)).out) as { periods: unknown };
    assert.deepEqual(periods, [
      { timeZone: 'UTC', since: '2026-11-20T00:00:00.000Z', at: '2026-11-20T14:00:00.000Z' },
    ]);
    for (const text of ['banana 2026', 'tomorrow', '03/04/2026', '2999-01-01'])
      assert.equal((await list('--since', text)).code, 2, text);
    for (const text of ['Thu Nov 19 10:00:00 UTC 2026', '2026-11-19T10:00:00Z'])
      assert.equal((await list('--since', text)).code, 0, text);
  });

  it('reads a date of --since in the cluster’s zone, also in a script', async () => {
    const config = { clusters: [cluster({ policy: { timeZone: 'Pacific/Chatham' } })] };
    const list = (text: string) => run(['list', '--json', '--since', text], { backups, config });
    for (const text of ['2026-11-19', '2026-11-19T00:00', 'Nov 19, 2026']) {
      const { out, err } = await list(text);
      assert.doesNotMatch(err, /Warning/, text);
      assert.ok(out.includes('"2026-11-18T10:15:00.000Z"'), text);
    }
  });

  it('shows each state once at its time, and marks an unknown time', async () => {
    const origin = { kind: 'adopted' } as const;
    const files = [
      backup({ id: STAGING, origin, snapshot: undefined, sha256: { stored: 'a' } }),
      backup({
        id: DAMAGED,
        origin,
        snapshot: { time: '2020-01-01T00:00:00.000Z' },
        sha256: { stored: 'b' },
      }),
      backup(),
      backup({ id: OTHER_ID }),
    ];
    const rows = (await call('list', { backups: files })).out.trim().split('\n').slice(1);
    assert.equal(rows.length, 3);
    assert.match(rows.join('\n'), /2026-11-20.*\n.*2020-01-01.*\n.*not known/);
  });

  it('includes the backups of a cluster that is no longer configured', async () => {
    assert.equal((await call('list staging -q')).out, `${STAGING}\n`);
  });
});
