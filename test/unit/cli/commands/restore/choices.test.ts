import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RestoreChoices } from '../../../../../src/core/model/model';
import type { PlanLine, PlannedChange } from '../../../../../src/core/model/plan';
import { selectorMatches } from '../../../../../src/core/model/restoreChoices';
import { Selection } from '../../../../../src/systems/shared/objects/selection';
import {
  backup,
  type CliOutcome,
  type CliScenario,
  ID,
  OTHER_ID,
  paramsOfCall,
  plan,
  run,
} from '../../mocks';

const KEYS = ['kv/app/db', "kv/app/it's $HOME", 'kv/other'];

/** A cluster in which `kv/other` differs, and whose plan has these lines until they are decided. */
function world(lines: PlanLine[] = [], more: CliScenario = {}): CliScenario {
  const planRestore = ({ choices = {} }: { choices?: RestoreChoices | undefined }) => {
    const { only, except, conflict, conflicts, accept, answers } = choices;
    const changes = KEYS.map((id): PlannedChange => {
      const isKept = id === 'kv/other' && (conflicts?.[id] ?? conflict) !== 'replace';
      const chosen = except?.includes(id) !== true;
      return { id, kind: 'kv', name: id.slice(3), chosen, action: isKept ? 'conflict' : 'create' };
    }).filter(({ id }) => only === undefined || new Selection({ only }).has(id));
    const items = lines.filter(({ code }) => !accept?.includes(code) && !answers?.[code]);
    const possible = items.length === 0 && changes.some(({ action }) => action === 'create');
    return Promise.resolve(plan({ changes, choices, items, possible }));
  };
  const entry = (path: string) => ({ path, name: path, kind: 'key' });
  const folders = new Map([
    ['kv/', ['kv/app/', 'kv/other']],
    ['kv/app/', KEYS.slice(0, 2)],
    ['folder/', ['folder/a/', 'folder/b/', 'folder/c/']],
    ['folder/b/srv/', ['folder/b/srv/shop/']],
    ['folder/c/srv/', ['folder/c/srv/shop/']],
  ]);
  return {
    backups: [backup()],
    ...more,
    operations: {
      planRestore,
      restore: () => Promise.resolve({ checks: [], changes: [] }),
      contentsFolder: ({ path }) => Promise.resolve((folders.get(path) ?? []).map(entry)),
      ...more.operations,
    },
  };
}

/** Returns the arguments of the commands that were printed, as a shell reads them. */
function printedCommands({ err }: CliOutcome): string[][] {
  return [...err.matchAll(/^ {2}cluster-backup (.*)$/gm)].map(([, line = '']) =>
    (line.match(/(?:'[^']*'|\\'|[^\s'\\])+/g) ?? []).map((word) =>
      word.replace(/'([^']*)'|\\(')/g, '$1$2'),
    ),
  );
}

function restoredChoices(outcome: CliOutcome): RestoreChoices {
  assert.equal(outcome.code, 0, outcome.err);
  return (paramsOfCall(outcome, 'restore') as { plan: { choices: RestoreChoices } }).plan.choices;
}

const restore = (...flags: string[]) => ['restore', 'prod', ...flags];
const VERSION: PlanLine = { severity: 'blocker', code: 'old', title: 'Too old', acceptable: true };

describe('the paths of a restore', () => {
  it('work with and without a final slash', async () => {
    for (const [path, name] of [
      ['kv/app', 'app/'],
      ['kv/app/', 'app/'],
      ['kv/app/db/', 'app/db'],
      ['kv/', ''],
    ] as const) {
      const { only } = restoredChoices(await run(restore('--yes', '--only', path), world()));
      assert.deepEqual(only, [{ kind: 'kv', name }], path);
    }
    assert.ok(!selectorMatches({ kind: 'kv', name: '' }, { id: 'a/b', kind: 'a', name: 'b' }));
  });

  it('may name a folder in --except and --conflict, where the narrower path decides', async () => {
    const flags = '--yes --except kv/app --conflict kv/other=replace --conflict kv/=skip';
    const { except, conflicts } = restoredChoices(await run(restore(...flags.split(' ')), world()));
    assert.deepEqual(except, KEYS.slice(0, 2));
    assert.deepEqual([conflicts?.['kv/other'], conflicts?.['kv/app/db']], ['replace', 'skip']);
  });

  it('are not called missing if they only have no other name', async () => {
    for (const path of ['kv/app/', 'kv/app/db']) {
      const flags = ['--yes', '--only', 'kv/app/', '--rename', `${path}=copy`];
      const { err, code } = await run(restore(...flags), world());
      assert.equal(code, 2);
      assert.ok(err.includes(`The backup contains "${path}", but it can't be renamed`), err);
      assert.doesNotMatch(err, /Did you mean/);
    }
  });

  it('get a suggestion if they are mistyped, as clusters do', async () => {
    const { err, code } = await run(restore('--yes', '--only', 'kv/apq/bd'), world());
    assert.equal(code, 2);
    assert.match(err, /does not contain "kv\/apq\/bd".*\nNext: Did you mean "kv\/app\/db"\?/);
    const absolute = await run(restore('--yes', '--only', '/srv/shop/'), world());
    assert.match(
      absolute.err,
      /\[cli\.usage\]\nNext: Did you mean "folder\/b\/srv\/shop\/" or "folder\/c\/srv\/shop\/"\?/,
    );
    const unknown = await run(restore('--yes', '--only', '/opt'), world());
    assert.match(unknown.err, /Next: Write the path as "cluster-backup ls" shows it/);
    assert.match((await run(['ls', ID, 'kv/apq/'], world())).err, /Did you mean "kv\/app\/"\?/);
    for (const argv of [['ls'], ['backup'], ['show', '--at', 'now']])
      assert.match((await run([...argv, 'prdo'], world())).err, /Did you mean "prod"\?/);
  });

  it('lead to the last backup that has a deleted object', async () => {
    const after = { id: OTHER_ID, created: '2026-11-18T12:00:00.000Z' };
    const versions = [{ id: ID, created: after.created, change: 'removed' as const, after }];
    const operations: CliScenario['operations'] = {
      listPaths: () => Promise.resolve({ existing: KEYS, deleted: ['kv/gone'], unread: [] }),
      listVersions: () => Promise.resolve({ versions, unread: [], covering: [] }),
    };
    const outcome = await run(restore('--yes', '--only', 'kv/gone'), world([], { operations }));
    assert.deepEqual(printedCommands(outcome), [
      ['restore', OTHER_ID, '--yes', '--only', 'kv/gone'],
    ]);
  });

  it('are in the cluster’s backup, although a file has the name of the cluster', async () => {
    const cwd = await mkdtemp(join(tmpdir(), 'cluster-backup-cli-'));
    try {
      await writeFile(join(cwd, 'prod'), '');
      const kindOf = async (source: string) => {
        const outcome = await run(['ls', source], world([], { cwd }));
        return (paramsOfCall(outcome, 'contentsFolder') as { source: { kind: string } }).source
          .kind;
      };
      assert.deepEqual([await kindOf('prod'), await kindOf('./prod')], ['backup', 'file']);
    } finally {
      await rm(cwd, { recursive: true });
    }
  });
});

describe('a blocked restore', () => {
  it('prints the command that accepts it, and its dry run the one that runs it', async () => {
    let outcome = await run(restore('--dry-run', '--except', KEYS[1] ?? ''), world([VERSION]));
    assert.equal(outcome.code, 3);
    for (let step = 0; step < 2; step++)
      outcome = await run(printedCommands(outcome)[0] ?? [], world([VERSION]));
    const expected = { except: [KEYS[1]], accept: ['old'], conflict: 'replace' };
    assert.deepEqual(restoredChoices(outcome), expected);
  });

  it('prints one command for each answer', async () => {
    const options = ['a', 'b'].map((value) => ({ value, label: value }));
    const questions = [{ answer: 'node', title: 'Node', options }];
    const scenario = world([{ severity: 'blocker', code: 'node', title: 'No node', questions }]);
    const answers = [];
    for (const argv of printedCommands(await run(restore('--yes'), scenario)))
      answers.push(restoredChoices(await run(argv, scenario)).answers);
    assert.deepEqual(answers, [{ node: 'a' }, { node: 'b' }]);
  });

  it('prints no command if no option helps', async () => {
    const down: PlanLine = { severity: 'blocker', code: 'down', title: 'No leader' };
    assert.deepEqual(printedCommands(await run(restore('--yes'), world([VERSION, down]))), []);
  });

  it('asks in a terminal, and changes nothing after "no"', async () => {
    const agreed = await run(restore(), world([VERSION], { typed: 'y\nyes\nprod' }));
    assert.deepEqual(restoredChoices(agreed), { accept: ['old'], conflict: 'replace' });
    const kept = await run(restore(), world([VERSION], { typed: 'y\n\nprod' }));
    assert.deepEqual(restoredChoices(kept), { accept: ['old'] });
    const refused = await run(restore(), world([VERSION], { typed: 'n' }));
    assert.deepEqual([refused.code, paramsOfCall(refused, 'restore')], [3, undefined]);
  });
});
