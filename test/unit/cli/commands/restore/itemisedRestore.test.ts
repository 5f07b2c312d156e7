import assert from 'node:assert/strict';
import { plannedShortfalls } from '../../../../../src/core/operations/restore/shortfalls';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { coreErrors } from '../../../../../src/core/errors';
import type { PlannedChange, RestorePlan } from '../../../../../src/core/model/plan';
import type { ChangeResult } from '../../../../../src/core/model/model';
import { backup, type CliScenario, ID, paramsOfCall, plan, run } from '../../mocks';

const change = (id: string, changes: Partial<PlannedChange> = {}): PlannedChange => {
  const [kind = '', ...name] = id.split('/');
  return { id, kind, name: name.join('/'), action: 'create', chosen: true, ...changes };
};

const CHANGES: PlannedChange[] = [
  change('network/web_default', { group: 'web', groupKind: 'stack', action: 'leave' }),
  change('secret/web_key', {
    group: 'web',
    groupKind: 'stack',
    action: 'cannot',
    code: 'payloadMissing',
    reason: 'A backup never holds the content of a secret',
    asks: { title: 'Content of the secret web_key', given: false },
  }),
  change('volume/node1/data', { bytes: 1_500_000, action: 'update', destructive: true }),
  change('service/web_api', {
    group: 'web',
    groupKind: 'stack',
    action: 'conflict',
    reason: 'It is there and differs. '.repeat(5),
    differences: ['image: nginx:1 instead of nginx:2'],
  }),
  change('service/web_db', { group: 'web', groupKind: 'stack', target: 'web_db2' }),
  change('config/other', { chosen: false }),
];

const itemised = (changes: Partial<RestorePlan> = {}): RestorePlan =>
  plan({ changes: CHANGES, choices: {}, comparison: [], current: { counts: {} }, ...changes });

const results: ChangeResult[] = [
  { id: 'service/web_db', result: 'done', message: 'created' },
  { id: 'network/web_default', result: 'left' },
];

function world(changes: CliScenario = {}, planned = itemised()): CliScenario {
  return {
    backups: [backup()],
    ...changes,
    operations: {
      planRestore: () => Promise.resolve(planned),
      restore: () => Promise.resolve({ safetyBackup: 'SAFETY', checks: [], changes: results }),
      ...changes.operations,
    },
  };
}

const to = ['restore', ID, '--to', 'prod'];

describe('a restore of selected objects on the command line', () => {
  it('does not print the keys to what a plan has read', async () => {
    const caches = { folder: 'folder', reads: { bytes: 1, key: 'the key', tag: '' } };
    const scenario = world({}, { ...itemised(), caches });
    const { out } = await run([...to, '--dry-run', '--json'], scenario);
    assert.match(out, /"changes"/);
    assert.doesNotMatch(out, /the key/);
  });

  it('prints each object under its stack, readable at 80 columns', async () => {
    const { out, err, code } = await run([...to, '--dry-run', '--verbose'], world());
    // The restore would leave out a chosen object.
    assert.equal(code, 3);
    assert.match(err, /\b1 chosen object can't be restored .*"prod".* secret\/web_key\./);
    assert.match(out, /To decide +1 conflict, 1 blocked object/);
    assert.match(out, /^Stack web \(1 create, 1 keep, 1 conflict, 1 blocked\)/m);
    assert.match(out, /\ncreate: service\/web_db \(as web_db2\)\n/);
    assert.match(out, /\nupdate: volume\/node1\/data \(1\.50 MB, DESTRUCTIVE\)\n/);
    assert.match(out, /\nnot chosen: config\/other\n/);
    assert.match(out, /differs: image: nginx:1 instead of nginx:2\n/);
    assert.match(out, /\[payloadMissing\]\n.*\n {2}Content of .*: --secret web_key=FILE\n/);
    const { out: text } = await run([...to, '--dry-run'], world({ typed: '' }));
    assert.deepEqual(
      text.split('\n').filter((line) => line.length > 80),
      [],
    );
    assert.ok(out.indexOf('In no stack') > out.indexOf('Stack web'));
  });

  it('prints the command for a follow-up restore in the plan and again at the end', async () => {
    const only = [{ kind: 'dump', name: 'web_db/dump' }];
    const line = {
      severity: 'warning',
      code: 'x.dump',
      title: 'Load the dump afterwards',
    } as const;
    const items = [{ ...line, afterwards: { action: 'Load Dump…', only } }];
    const { out } = await run([...to, '--yes'], world({}, itemised({ items })));
    const command = `  Load dump: cluster-backup restore ${ID} --to prod --only dump/web_db/dump\n`;
    assert.ok(out.includes(`WARNING: Load the dump afterwards [x.dump]\n${command}`), out);
    assert.ok(out.includes(`\nLoad the dump afterwards\n${command}`), out);
  });

  it('passes all choices to the plan unchanged', async () => {
    const outcome = await run(
      [
        ...to,
        '--dry-run',
        '--only',
        'stack/web',
        '--only',
        'volume/node1/data',
        '--except',
        'service/web_api',
        '--conflict',
        'replace',
        '--conflict',
        'service/web_db=rename',
        '--rename',
        'service/web_db=web_db2',
        '--accept',
        'imageMissing',
        '--answer',
        'node:old=new',
        '--init-swarm',
        '10.0.0.1',
      ],
      world(),
    );
    assert.equal(outcome.code, 3, outcome.err);
    assert.deepEqual((paramsOfCall(outcome, 'planRestore') as { choices: unknown }).choices, {
      only: [
        { kind: 'stack', name: 'web' },
        { kind: 'volume', name: 'node1/data' },
      ],
      except: ['service/web_api'],
      conflict: 'replace',
      conflicts: { 'service/web_db': 'rename' },
      rename: { 'service/web_db': 'web_db2' },
      accept: ['imageMissing'],
      answers: { 'node:old': 'new', initSwarm: '10.0.0.1' },
    });
  });

  for (const [name, flags] of Object.entries({
    'an id that is not there': ['--except', 'service/web_ap'],
    'a policy for one that is not there': ['--conflict', 'service/x=skip'],
    'a name for one that is not there': ['--rename', 'service/x=y'],
    'a stack that is not there': ['--only', 'stack/wep'],
    'a secret that is not there': ['--secret-env', 'nope=KEY'],
    'a bad policy': ['--conflict', 'service/web_api=merge'],
    'a selector without a kind': ['--only', 'web'],
    'a rename twice': ['--rename', 'service/web_db=a', '--rename', 'service/web_db=b'],
    'two secrets from stdin': ['--secret', 'web_key=-', '--secret', 'b=-'],
    'a secret from file and variable': ['--secret', 'web_key=x', '--secret-env', 'web_key=KEY'],
    'a variable that is not set': ['--secret-env', 'web_key=NOPE'],
  })) {
    it(`refuses ${name} with exit code 2, before anything is changed`, async () => {
      const outcome = await run([...to, '--yes', ...flags], world({ env: { KEY: 'k' } }));
      assert.equal(outcome.code, 2, outcome.err);
      assert.equal(paramsOfCall(outcome, 'restore'), undefined);
    });
  }

  it('refuses a secret from stdin if stdin is needed for the confirmation', async () => {
    const outcome = await run([...to, '--secret', 'web_key=-'], world({ typed: 'prod' }));
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /Standard input/);
  });

  it('refuses --only for a backup that can only be restored completely', async () => {
    const outcome = await run([...to, '--yes', '--only', 'stack/web'], world({}, plan()));
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /only be restored completely/);
  });

  it('accepts --conflict replace for a whole restore, and names an option without effect', async () => {
    const withConflict = (policy: string) =>
      run([...to, '--dry-run', '--conflict', policy], world({}, plan()));
    assert.equal((await withConflict('replace')).code, 0);
    assert.match((await withConflict('skip')).err, /--conflict would have no effect/);
  });

  describe('with secrets', () => {
    let folder: string;
    before(async () => (folder = await mkdtemp(join(tmpdir(), 'cluster-backup-cli-'))));
    after(() => rm(folder, { recursive: true }));

    it('reads them byte for byte, passes them to plan and restore, and never prints them', async () => {
      const bytes = Buffer.from([0, 255, 10, ...Buffer.from('very-secret-key\n')]);
      await writeFile(join(folder, 'key'), bytes);
      const told = coreErrors.unexpected({ message: 'The engine said very-secret-key.' });
      const outcome = await run(
        [...to, '--yes', '--secret', 'web_key=key'],
        world({ cwd: folder, operations: { restore: () => Promise.reject(told) } }),
      );
      const payloads = { 'secret/web_key': bytes.toString('base64') };
      assert.deepEqual(
        (paramsOfCall(outcome, 'planRestore') as { payloads: unknown }).payloads,
        payloads,
      );
      assert.deepEqual(
        (paramsOfCall(outcome, 'restore') as { payloads: unknown }).payloads,
        payloads,
      );
      assert.match(outcome.err, /The engine said •••\./);
      assert.ok(!(outcome.out + outcome.err).includes('very-secret'));
    });

    it('reads them from variables, and refuses empty, huge or missing files', async () => {
      const named = await run(
        [...to, '--dry-run', '--secret-env', 'web_key=KEY'],
        world({ env: { KEY: 'from-the-environment' } }),
      );
      const { payloads } = paramsOfCall(named, 'planRestore') as {
        payloads: Record<string, string>;
      };
      assert.equal(
        Buffer.from(payloads['secret/web_key'] ?? '', 'base64').toString(),
        'from-the-environment',
      );
      await writeFile(join(folder, 'empty'), '');
      await writeFile(join(folder, 'huge'), Buffer.alloc((1 << 20) + 1));
      for (const file of ['empty', 'huge', 'nowhere']) {
        const flags = ['--dry-run', '--secret', `web_key=${file}`];
        const outcome = await run([...to, ...flags], world({ cwd: folder }));
        assert.equal(outcome.code, 2, file);
        assert.equal(paramsOfCall(outcome, 'planRestore'), undefined);
      }
    });
  });

  it('asks to confirm only the changes, not to replace everything', async () => {
    const outcome = await run(to, world({ typed: 'no\nprod' }, itemised({ safetyBackup: false })));
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(
      outcome.err,
      /create 1 object and change 1 object\.\nNo safety backup.*\n.* lost from: volume\/node1\/data\./,
    );
    assert.doesNotMatch(outcome.err, /everything in/i);
  });

  it('says before the question about conflicts that volumes which match may be replaced too', async () => {
    const textWith = async (changes: PlannedChange[]) =>
      (await run(to, world({ typed: 'no\nprod' }, itemised({ changes })))).err;
    const matching = change('volume/node1/logs', { action: 'leave' });
    assert.match(await textWith([...CHANGES, matching]), /replaced\s+too[^]*Replace what differs/);
    assert.doesNotMatch(await textWith(CHANGES), /replaced\s+too/);
  });

  it('sends the plan that was shown, reports each result, and ends with 4 for skipped objects', async () => {
    const shortfalls = plannedShortfalls(itemised());
    const restore = () => Promise.resolve({ checks: [], changes: results, shortfalls });
    const outcome = await run([...to, '--yes'], world({ operations: { restore } }));
    assert.equal(outcome.code, 4);
    assert.deepEqual((paramsOfCall(outcome, 'restore') as { plan: unknown }).plan, itemised());
    assert.match(outcome.out, /"prod" was not restored completely from /);
    assert.match(outcome.out, /service\/web_db: created\n/);
    assert.match(outcome.err, /Warning: .* conflict: 1 object/);
    assert.match(outcome.err, /1 object\s+\(\w+\/\S+\)\.[^]*--conflict\s+replace/);
    assert.match(outcome.err, /Warning: .* blocker: 1 object/);
  });

  it('reports what was done and exits with 1 if the restore is incomplete', async () => {
    const partly: ChangeResult[] = [
      { id: 'service/web_db', result: 'failed', message: 'no space' },
      { id: 'volume/node1/data', result: 'done' },
      { id: 'config/x', result: 'notReached' },
    ];
    const error = coreErrors.restoreIncomplete({ message: 'Not complete.', changes: partly });
    const operations = { restore: () => Promise.reject(error) };
    const outcome = await run([...to, '--yes'], world({ operations }));
    assert.equal(outcome.code, 1);
    assert.match(outcome.out, /Results \(1 done, 1 failed, 1 not started\):\n/);
    assert.match(outcome.out, /FAILED: service\/web_db\n {2}no space\n$/);
    assert.match(outcome.err, /\[core\.restoreIncomplete\]\nNext: Fix/);
    const json = await run([...to, '--yes', '--json'], world({ operations }));
    const document = JSON.parse(json.out) as { restored: boolean; changes: unknown };
    assert.deepEqual([document.restored, document.changes], [false, partly]);
  });

  it('exits with 0 if everything already matches, and with 3 if nothing can be restored', async () => {
    const only = (action: PlannedChange['action']) =>
      itemised({ possible: false, changes: [change('service/a', { action })] });
    const again = await run([...to, '--yes'], world({}, only('leave')));
    assert.equal(again.code, 0, again.err);
    assert.match(again.out, /Nothing to do\n {2}.*already matches/);
    const stuck = await run([...to, '--yes'], world({}, only('cannot')));
    assert.equal(stuck.code, 3);
    assert.match(stuck.err, /because 1 is blocked/);
    const blocker = { severity: 'blocker', code: 'a.b', title: 'No' } as const;
    const blocked = { ...only('leave'), items: [blocker] };
    assert.equal((await run([...to, '--yes'], world({}, blocked))).code, 3);
    for (const planned of [only('leave'), only('cannot')]) {
      assert.equal(
        paramsOfCall(await run([...to, '--yes'], world({}, planned)), 'restore'),
        undefined,
      );
    }
  });

  it('exits from a dry run with the code that the restore would have', async () => {
    const dry = async (...changes: PlannedChange[]) =>
      (await run([...to, '--dry-run'], world({}, itemised({ changes })))).code;
    assert.equal(await dry(change('config/a'), change('config/b', { action: 'conflict' })), 0);
    const missing = change('config/b', { action: 'cannot' });
    assert.equal(await dry(change('config/a'), missing), 3);
    assert.equal(await dry(change('config/a'), { ...missing, chosen: false }), 0);
  });

  it('says how to answer what the plan asks', async () => {
    const items = [
      {
        severity: 'blocker' as const,
        code: 'swarm.notInSwarm',
        title: 'The engine is in no swarm',
        questions: [{ answer: 'initSwarm', title: 'Advertise address', value: '10.0.0.1' }],
      },
    ];
    const outcome = await run(
      [...to, '--dry-run'],
      world({}, itemised({ items, possible: false })),
    );
    assert.equal(outcome.code, 3);
    assert.match(outcome.out, /\n {2}Advertise address: --answer initSwarm=10\.0\.0\.1\n/);
  });
});
