import assert from 'node:assert/strict';
import type { ContentsGroup, ContentsItem } from '../../../../src/core/model/model';
import type { ErrorInfo } from '../../../../src/core/errors';
import type { ClusterEntry } from '../../../../src/vscode/store/clusterStore';
import type { ContentsStore } from '../../../../src/vscode/store/onDemandStore';
import type { SheetNode } from '../../../../src/vscode/tree/nodes';
import { groupNode, itemNode } from '../../../../src/vscode/tree/contentsNodes';
import { dockerCapabilities } from '../../../../src/systems/docker/capabilities';
import { reasonOfObject } from '../../../../src/core/verdict/reasonOfObject';
import { rowFacts } from '../../../../src/sheets/row';

type Contents = ReturnType<ContentsStore['of']>;

const task = (name: string, state: ContentsItem['state']): ContentsItem => ({
  id: `task/${name}`,
  kind: 'task',
  name,
  state,
  facts: [],
});
const web: ContentsItem = {
  ...task('web', 'warning'),
  description: '1 of 2 running',
  children: [task('web.1', 'good'), task('web.2', 'bad')],
};
const stacks: ContentsGroup = { id: 'stacks', title: 'Stacks', items: [web, task('db', 'good')] };
const entry = {
  key: 'prod',
  config: { name: 'prod' },
  definition: { capabilities: {} },
} as ClusterEntry;
const error: ErrorInfo = { code: 'x.y', category: 'failed', message: 'No.', next: 'Wait.' };
const group = (contents: Contents) =>
  groupNode(entry, stacks, { of: () => contents, open: () => undefined, close: () => undefined });
const below = ({ children }: SheetNode) => (children as () => SheetNode[])();
const shown = (contents: Contents) =>
  below(group(contents)).map(({ item, kind }) => item?.name ?? kind);
const words = ({ sheet }: SheetNode) => rowFacts(sheet(new Date()), new Date());
const groupFacts = (known: ContentsGroup | undefined, contents: Contents) =>
  words(group(known ? { ...contents, groups: [known] } : contents));
const itemFacts = (item: ContentsItem) => words(itemNode(entry, '', item));

describe('A group of a cluster’s objects', () => {
  it('shows a loading row, and then its objects', () => {
    assert.deepEqual(shown({ asking: true }), ['loading']);
    assert.deepEqual(shown({ asking: false, groups: [stacks] }), ['web', 'db']);
    assert.deepEqual(shown({ asking: false, groups: [{ ...stacks, items: [] }] }), ['empty']);
    assert.deepEqual(shown({ asking: false, groups: [] }), ['empty']);
  });

  it('has no green object after a reload has failed', () => {
    const rows = below(group({ asking: false, groups: [stacks], error }));
    assert.equal(rows.at(-1)?.sheet(new Date()).tone, 'info');
  });

  it('shows a warning that it may be incomplete above its objects', () => {
    const warning = 'No engine of node2 is listed.';
    assert.deepEqual(shown({ asking: false, groups: [{ ...stacks, warning }] }), [
      'warning',
      'web',
      'db',
    ]);
    const empty = { ...stacks, items: [], warning };
    assert.deepEqual(shown({ asking: false, groups: [empty] }), ['warning']);
  });

  it('keeps its previous objects if a reload fails, and shows the error', () => {
    assert.deepEqual(shown({ asking: false, error }), ['error']);
    assert.deepEqual(shown({ asking: false, error, groups: [stacks] }), ['error', 'web', 'db']);
    assert.deepEqual(groupFacts(stacks, { asking: false, error }), [
      '2',
      '1 failing',
      'not up to date',
    ]);
  });

  it('counts failing objects at any depth', () => {
    assert.deepEqual(groupFacts(stacks, { asking: false }), ['2', '1 failing']);
    assert.deepEqual(groupFacts(undefined, { asking: true }), []);
  });

  it('shows each state as text, not only as a colour', () => {
    assert.deepEqual(itemFacts(web), ['1 of 2 running', 'needs attention']);
    assert.deepEqual(itemFacts(task('a', 'good')), []);
    assert.deepEqual(itemFacts(task('a', 'unknown')), ['state not checked']);
  });

  it('gives each row an ID that includes its parents', () => {
    const [first] = below(group({ asking: false, groups: [stacks] }));
    assert.ok(first?.kind === 'item');
    const children = below(first);
    assert.deepEqual(
      children.map(({ id }) => id),
      ['group:prod:stacks>task/web>task/web.1', 'group:prod:stacks>task/web>task/web.2'],
    );
  });
});

describe('The row of a running project', () => {
  it('is not green if the backup lacks its files', () => {
    const reason = {
      code: 'projectFilesMissing',
      label: 'files missing',
      fixes: [],
      text: '',
      next: '',
    } as const;
    const protection = [{ id: 'compose/a/blog', state: 'unprotected', reason } as const];
    const reasonOf = (id: string) =>
      reasonOfObject(id, { protection }, dockerCapabilities.contents);
    const toneOf = (id: string) =>
      itemNode(entry, '', { ...task('', 'good'), id }, undefined, reasonOf).sheet(new Date()).tone;
    assert.deepEqual(['stack/blog', 'stack/shop'].map(toneOf), ['warning', 'good']);
  });
});
