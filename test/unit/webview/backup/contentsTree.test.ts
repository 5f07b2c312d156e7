import assert from 'node:assert/strict';
import { type Cell, sortRows } from '../../../../src/core/model/sheet';
import { ContentsTree, notSearchedIn } from '../../../../src/webview/backup/contentsTree';

const folder = (path: string) => ({ path, kind: 'folder', objectCount: 2, size: 10 });
const thing = (path: string) => ({ path, kind: 'key', size: 5 });

const sort = { by: 'size', descending: true } as const;

describe('The contents on the page of a backup', () => {
  const shown = (tree: ContentsTree) =>
    tree
      .lines()
      .map((line) =>
        line.kind === 'node'
          ? `${line.node.level}:${tree.nameOf(line.node)}`
          : `(${line.kind} ${line.node.path})`,
      );

  it('are loaded when a folder is opened, a page at a time', () => {
    const tree = new ContentsTree({ folder: '', text: '', sort });
    assert.deepEqual(shown(tree), ['(reading )']);
    assert.deepEqual(tree.query(tree.root), { folder: '', text: '', sort });
    tree.add(tree.root, { entries: [folder('kv/'), thing('z')], next: 'there' });
    assert.deepEqual(shown(tree), ['1:kv/', '1:z', '(more )']);
    assert.equal(tree.query(tree.root).from, 'there');
    tree.add(tree.root, { entries: [thing('zz')] });
    assert.equal(tree.query(tree.root).from, undefined);
    const [kv] = tree.root.rows ?? [];
    assert.ok(kv);
    kv.isOpen = true;
    assert.deepEqual(shown(tree), ['1:kv/', '(reading kv/)', '1:z', '1:zz']);
    // A key can have the same name as its folder.
    tree.add(kv, { entries: [thing('kv/'), thing('kv/a')] });
    assert.deepEqual(shown(tree).slice(1, 3), ['2:(the key with this name)', '2:a']);
    kv.error = 'Gone.';
    assert.equal(shown(tree)[3], '(error kv/)');
  });

  it('show the namespaces at once', () => {
    const tree = new ContentsTree({ folder: '', text: '', sort });
    tree.add(tree.root, { entries: [folder('cluster/'), folder('namespace/')] });
    assert.deepEqual(shown(tree), ['1:cluster/', '1:namespace/', '(reading namespace/)']);
  });

  it('say what all pages of a search have left out', () => {
    const tree = new ContentsTree({ folder: '', text: 'needle', sort });
    tree.add(tree.root, { entries: [], next: 'there', secretsLeft: 2 });
    tree.add(tree.root, { entries: [], secretsLeft: 1, undecoded: ['raft'] });
    assert.deepEqual(shown(tree), ['(empty )', '(left )']);
    assert.equal(
      notSearchedIn(tree.root),
      '1 encrypted or compressed part (raft), masked secrets in 3 objects',
    );
  });

  it('keep their folders open when the sort order changes', () => {
    const tree = new ContentsTree({ folder: '', text: '', sort });
    tree.add(tree.root, { entries: [folder('kv/'), folder('node/')] });
    const [kv] = tree.root.rows ?? [];
    assert.ok(kv);
    kv.isOpen = true;
    const next = new ContentsTree(
      { ...tree.view, sort: { by: 'name', descending: false } },
      tree.openFolders(),
    );
    next.add(next.root, { entries: [folder('kv/'), folder('node/')] });
    assert.deepEqual(shown(next), ['1:kv/', '(reading kv/)', '1:node/']);
  });

  it('are shown with their full path in search results', () => {
    const tree = new ContentsTree({ folder: 'kv/', text: 'x', sort });
    assert.deepEqual(tree.query(tree.root), { folder: 'kv/', text: 'x', sort });
    tree.add(tree.root, { entries: [{ ...thing('kv/a/x'), by: 'path' }] });
    assert.deepEqual(shown(tree), ['1:kv/a/x']);
    tree.add(tree.root, { entries: [], files: 9 });
    assert.deepEqual(shown(tree), ['1:kv/a/x', '(files kv/)'], 'files are looked into behind it');
    assert.equal(tree.query(tree.root).files, true);
    const one = { entries: [{ ...thing('kv/b'), by: 'value' as const }], next: '7' };
    tree.add(tree.root, { ...one, left: { binary: 1, large: 0 } });
    const { files, from } = tree.query(tree.root);
    assert.deepEqual({ files, from }, { files: true, from: '7' });
    tree.add(tree.root, { entries: [], left: { binary: 2, large: 0 } });
    assert.deepEqual(shown(tree), ['1:kv/a/x', '1:kv/b', '(left kv/)']);
    assert.deepEqual(tree.root.left, { binary: 3, large: 0 });
    assert.equal(tree.query(tree.root).files, undefined);
    const none = new ContentsTree({ folder: '', text: 'x', sort });
    none.add(none.root, { entries: [] });
    assert.deepEqual(shown(none), ['(empty )']);
  });
});

describe('Tables on the page of a backup', () => {
  const text = (cell: Cell | undefined) => (typeof cell === 'string' ? cell : '');
  const rows = [
    { cells: ['b', 2, { text: 'soon', value: '2026-01' }] },
    { cells: ['a', 2, { text: 'late', value: '2028-01' }] },
    { cells: ['c', 1, { text: 'gone', value: '2025-01' }] },
  ];

  it('sort by a column, and equal rows by their first cell', () => {
    const names = (by: number, descending: boolean) =>
      sortRows(rows, by, descending).reduce((all, { cells }) => `${all}${text(cells[0])}`, '');
    assert.equal(names(1, true), 'abc');
    assert.equal(names(1, false), 'cab');
    assert.equal(names(0, true), 'cba');
    assert.equal(names(2, false), 'cba', 'by what a cell means, not by its words');
    assert.equal(rows[0]?.cells[0], 'b', 'the rows given stay as they are');
  });
});
