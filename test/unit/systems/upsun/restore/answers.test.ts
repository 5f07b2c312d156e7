import assert from 'node:assert/strict';
import {
  type Answers,
  codeLines,
  invalidAnswerLines,
  resolveRestoreTarget,
  restoreBody,
  targetLines,
} from '../../../../../src/systems/upsun/restore/answers';
import { backupSchema, environmentsSchema } from '../../../../../src/systems/upsun/api/apiSchemas';

const all = environmentsSchema.parse([
  { id: 'main', type: 'production', status: 'active' },
  { id: 'feature/x', type: 'development', status: 'inactive' },
]);
const body = (answers: Answers) => {
  const target = resolveRestoreTarget(answers, 'main', all);
  assert.ok(target.id !== undefined);
  return restoreBody({ ...target, id: target.id }, answers);
};
const lines = (answers: Answers) =>
  targetLines(resolveRestoreTarget(answers, 'main', all), answers, 'main', all);
const questions = (answers: Answers) =>
  lines(answers).flatMap(({ questions: asked = [] }) => asked.map(({ answer }) => answer));
const codes = (answers: Answers) => lines(answers).map(({ code }) => code);

describe('Upsun: the request and questions of a restore', () => {
  it('send only the options that were selected', () => {
    assert.deepEqual(body({}), { environment_name: 'main' });
    assert.deepEqual(body({ code: 'yes' }), { environment_name: 'main' });
    assert.deepEqual(body({ code: 'no' }), { environment_name: 'main', restore_code: false });
    assert.deepEqual(body({ resources: 'no' }), {
      environment_name: 'main',
      restore_resources: false,
    });
    for (const init of ['backup', 'parent', 'default', 'minimum']) {
      assert.deepEqual(body({ resources: init }), {
        environment_name: 'main',
        resources: { init },
      });
    }
  });

  it('name a parent only for a new environment', () => {
    assert.deepEqual(body({ target: 'feature/x', branchFrom: 'main' }), {
      environment_name: 'feature/x',
    });
    const fresh = { environment_name: 'drill', branch_from: 'main' };
    assert.deepEqual(body({ target: 'drill', branchFrom: 'main' }), fresh);
    assert.deepEqual(body({ target: ':new', name: 'drill', branchFrom: 'main' }), fresh);
    assert.deepEqual(body({ target: 'drill' }), { environment_name: 'drill' });
  });

  it('ask for a name and a parent only if they are needed', () => {
    assert.deepEqual(questions({}), ['target']);
    assert.deepEqual(questions({ target: 'feature/x' }), ['target']);
    assert.deepEqual(questions({ target: ':new' }), ['target', 'name', 'branchFrom']);
    assert.deepEqual(questions({ target: 'drill' }), ['target', 'branchFrom']);
  });

  it('refuse an invalid name, and a parent that does not exist', () => {
    assert.deepEqual(codes({ target: ':new' }), ['upsun.target', 'upsun.needsName']);
    assert.deepEqual(codes({ target: ':new', name: '' }), ['upsun.target', 'upsun.needsName']);
    for (const bad of ['a b', 'a..b', '-a', 'a/', '/a', 'a~1', 'x:y', 'a.lock', 'a\u0001']) {
      assert.deepEqual(
        codes({ target: ':new', name: bad }),
        ['upsun.target', 'upsun.badName'],
        bad,
      );
    }
    assert.deepEqual(codes({ target: ':new', name: 'drill/one-2' }), ['upsun.target']);
    assert.deepEqual(codes({ target: 'drill', branchFrom: 'nowhere' }), [
      'upsun.target',
      'upsun.noParent',
    ]);
  });

  it('say that Git does not change', () => {
    const backup = backupSchema.parse({ id: 'b', commit_id: 'abc123' });
    const [withCode] = codeLines(backup, {}, true);
    assert.match(withCode?.title ?? '', /commit abc123.*Git does not change/);
    assert.match(withCode?.detail ?? '', /next push/);
    const [without] = codeLines(backup, { code: 'no' }, true);
    assert.match(without?.title ?? '', /Only the data/);
    assert.equal(without?.questions?.[0]?.value, 'no');
  });

  it('ask about resources only if the project has configurable resources', () => {
    const backup = backupSchema.parse({ id: 'b' });
    const asked = (has: boolean) => codeLines(backup, {}, has).map(({ code }) => code);
    assert.deepEqual(asked(true), ['upsun.code', 'upsun.resources']);
    assert.deepEqual(asked(false), ['upsun.code']);
  });

  it('refuse unknown answers', () => {
    assert.deepEqual(invalidAnswerLines({ code: 'yes', resources: 'minimum' }), []);
    const found = invalidAnswerLines({ code: 'maybe', resources: 'more' });
    assert.deepEqual(
      found.map(({ severity, code }) => [severity, code]),
      [
        ['blocker', 'upsun.badAnswer'],
        ['blocker', 'upsun.badAnswer'],
      ],
    );
  });
});
