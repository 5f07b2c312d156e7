import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterEntry } from '../../src/runtime/cluster/clusterEntry';
import type { ContentsItem, HostedBackup } from '../../src/core/model/model';
import { commands, views } from '../../src/ids';
import { paletteCapabilitiesOf } from '../../src/vscode/commands/paletteCapabilities';
import { systems } from '../../src/systems/registry';
import { itemNode } from '../../src/vscode/tree/contentsNodes';
import { backupMenu, backupsMenu, clusterMenu } from '../../src/vscode/tree/menus';
import { sampleBackup, sampleEntry } from '../support/editor/entries';
import { platformBackup } from '../support/editor/platformBackup';
import { FIX_BUTTONS, rowOfButton } from '../../src/vscode/ui/messages/fixButtons';

interface MenuEntry {
  command?: string;
  submenu?: string;
  when?: string;
  group: string;
}

const { menus } = (
  JSON.parse(readFileSync(join(__dirname, '../../../package.json'), 'utf8')) as {
    contributes: { menus: Record<string, MenuEntry[]> };
  }
).contributes;

/** Evaluates a `when` clause for one selected row of the Clusters view. */
function applies({ when }: MenuEntry, row: string): boolean {
  return (when?.split(' && ') ?? []).every((term) => {
    if (term.startsWith('view == ')) return term === `view == ${views.clusters}`;
    if (term.includes('!listMultiSelection')) return true;
    const [, pattern] = /^viewItem =~ \/(.*)\/$/.exec(term) ?? [];
    return new RegExp(pattern ?? assert.fail(`Unknown condition: ${term}`)).test(row);
  });
}

const isInline = ({ group }: MenuEntry) => group.startsWith('inline');
const lastPart = (id = '') => id.slice(id.lastIndexOf('.') + 1);
const entriesOf = (row: string, menu = 'view/item/context') =>
  (menus[menu] ?? [])
    .filter((entry) => applies(entry, row))
    .sort((a, b) => a.group.localeCompare(b.group));

/** `create restore manage(pin export)`. */
function menuOf(row: string, menu?: string): string {
  return entriesOf(row, menu)
    .filter((entry) => !isInline(entry))
    .map(({ command, submenu }) =>
      submenu ? `${lastPart(submenu)}(${menuOf(row, submenu)})` : lastPart(command),
    )
    .join(' ');
}

const withBackup = (system: string, config: Partial<ClusterEntry['config']> = {}) =>
  sampleEntry(system, config, system === 'upsun' ? [] : [sampleBackup()]);
const capabilitiesOf = (entry: ClusterEntry) => paletteCapabilitiesOf([entry]);
const withoutHistory = (menu: string) => menu.replace(/history\(.*?\)/, 'history');
const ready: HostedBackup = { id: '1', name: '1', state: 'ready', stateText: '', facts: [] };
const damaged = sampleBackup({
  verification: { at: '2026-05-03T11:00:00Z', by: '', result: 'damaged' },
});

describe('The menus of the Clusters view', () => {
  it('offer for a cluster what its type can do', () => {
    const others: Record<string, string> = {
      vault: 'create createWithOptions restore show showProtection edit remove',
      openbao: 'create createWithOptions restore show showProtection edit remove',
      upsun: 'create createWithOptions restore show showProtection edit remove',
    };
    for (const { id } of systems) {
      const expected =
        others[id] ?? 'create createWithOptions restore show history showProtection edit remove';
      assert.equal(withoutHistory(menuOf(clusterMenu(withBackup(id)))), expected, id);
    }
    const offering = (keyword: string) =>
      systems.map(({ id }) => id).filter((id) => capabilitiesOf(withBackup(id)).includes(keyword));
    assert.deepEqual(offering('recover'), ['consul', 'vault', 'swarm', 'ucp', 'openbao']);
    assert.deepEqual(offering('mounts'), ['docker', 'swarm']);
    assert.ok(offering('backupFolder').includes('upsun'));
  });

  it('offer no restore and no history before there is a backup', () => {
    const entry = sampleEntry('consul');
    assert.doesNotMatch(menuOf(clusterMenu(entry)), /restore|history/);
    assert.equal(menuOf(backupsMenu(entry)), 'create createWithOptions refresh');
  });

  it('have the button to restore instead of to back up while a recovered cluster is empty', () => {
    const buttons = (awaitsRestore: boolean) =>
      entriesOf(clusterMenu({ ...withBackup('consul'), observed: { awaitsRestore } }))
        .filter(isInline)
        .map(({ command }) => lastPart(command));
    assert.deepEqual(
      [buttons(true), buttons(false)],
      [
        ['restore', 'showProtection'],
        ['create', 'showProtection'],
      ],
    );
  });

  it('offer to change a passphrase or enter a secret only if there is one', () => {
    const entry = withBackup('consul', { encryption: { passphrase: { secret: 'one' } } });
    assert.match(capabilitiesOf(entry), /secret.*passphrase/);
    assert.doesNotMatch(capabilitiesOf(withBackup('consul')), /secret|passphrase|bucket/);
  });

  it('offer the fix of a problem in its row', () => {
    const {
      acceptLoss,
      backUp,
      chooseFolders,
      copy,
      dumpDatabases,
      notify,
      refill,
      replace,
      verify,
    } = FIX_BUTTONS;
    for (const button of [
      acceptLoss,
      backUp,
      chooseFolders,
      copy,
      dumpDatabases,
      notify,
      refill,
      replace,
      verify,
    ]) {
      const offered = entriesOf(rowOfButton(button).menu).map(({ command }) => command);
      assert.deepEqual(offered, [button.command]);
    }
  });

  it('offer for a backup in the backup folder what its type and state allow', () => {
    const of = (system: string, backup = sampleBackup()) =>
      menuOf(backupMenu(sampleEntry(system), backup));
    const manage = 'manage(label pin export reveal copyPath) delete';
    for (const system of ['consul', 'swarm'])
      assert.equal(of(system), `restore rehearse open compare verify ${manage}`);
    assert.equal(
      of('swarm', sampleBackup({ databases: ['dump/db/postgres'] })),
      `restore rehearse open openDatabase compare verify ${manage}`,
    );
    assert.equal(of('ucp'), `restore open compare verify ${manage}`);
    assert.equal(of('dcos'), 'open compare verify manage(label export reveal copyPath) delete');
    assert.equal(of('consul', damaged), `verify ${manage}`);
    assert.equal(of('consul', sampleBackup({}, 'missing')), 'delete');
  });

  it('offer for a backup on a platform what the platform allows', () => {
    const of = (system: string, fields: Partial<HostedBackup>) =>
      menuOf(backupMenu(sampleEntry(system), platformBackup({ ...ready, ...fields })));
    assert.equal(of('ucp', { fetch: true }), 'restore fetch open manage(pin) copyId');
    assert.equal(of('dcos', { restore: true }), 'restore open manage(pin) copyId delete');
    assert.equal(of('upsun', { restore: true }), 'restore rehearse open manage(pin) copyId delete');
    assert.equal(of('upsun', { state: 'deleting' }), 'open copyId');
  });

  it('offer to restore and to save a table, and to restore a database', () => {
    const offered = (row: string) =>
      entriesOf(row).flatMap((entry) => (isInline(entry) ? [] : entry.command));
    assert.deepEqual(offered('table'), [commands.restoreTable, commands.saveTable]);
    assert.deepEqual(offered('database'), [commands.restoreTable, commands.restoreDatabase]);
  });

  it('offer to roll back a stack or project, and nothing else', () => {
    const rowOf = (system: string, kind: string) => {
      const item: ContentsItem = { id: `${kind}/a`, kind, name: 'a', state: 'good', facts: [] };
      return itemNode(sampleEntry(system), '', item).menu ?? '';
    };
    for (const system of ['swarm', 'docker'])
      assert.equal(menuOf(rowOf(system, 'stack')), 'backUp rollBack restore');
    assert.doesNotMatch(menuOf(rowOf('swarm', 'service')), /rollBack/);
    assert.doesNotMatch(menuOf(rowOf('kubernetes', 'namespace')), /rollBack/);
    const inPalette = systems.filter(({ id }) =>
      capabilitiesOf(withBackup(id)).includes('rollBack'),
    );
    assert.deepEqual(
      inPalette.map(({ id }) => id),
      ['docker', 'swarm'],
    );
  });

  it('have submenus of at most eight entries', () => {
    for (const [id, entries] of Object.entries(menus))
      if (id.startsWith('clusterBackup.')) assert.ok(entries.length <= 8, id);
  });

  it('have at most eight entries and two buttons, and no empty submenu', () => {
    for (const { id } of systems) {
      const entry = withBackup(id);
      const stored = [sampleBackup(), damaged, sampleBackup({ pin: true }, 'missing')];
      const rows = [
        clusterMenu(entry),
        backupsMenu(entry),
        backupMenu(entry, platformBackup({ ...ready, restore: true, fetch: true })),
        ...stored.map((one) => backupMenu(entry, one)),
      ];
      for (const row of rows) {
        const entries = entriesOf(row);
        const buttons = entries.filter(isInline).length;
        assert.ok(buttons <= 2 && entries.length - buttons <= 8, `${id}: ${row}`);
        assert.doesNotMatch(menuOf(row), /\(\)/, `${id}: ${row}`);
      }
    }
  });
});

describe('The menus outside the views', () => {
  const whenOf = (menu: string, command: string) =>
    menus[menu]?.find((one) => one.command === `clusterBackup.${command}`)?.when ?? assert.fail();

  it('offer to compare any two files in the Explorer that can be opened as backups', () => {
    assert.equal(
      whenOf('explorer/context', 'file.compare'),
      `listDoubleSelection && isWorkspaceTrusted && ${whenOf('explorer/context', 'file.open')}`,
    );
  });

  it('offer to verify, restore and import each binary backup file in the Explorer', () => {
    const formats = systems.flatMap(({ format }) => format ?? []);
    for (const command of ['file.verify', 'file.restore', 'file.take']) {
      const [, pattern = '$^'] = /\/(.+?)\/ /.exec(whenOf('explorer/context', command)) ?? [];
      for (const { ending } of formats.filter(({ packing }) => packing !== 'text'))
        for (const name of [`a${ending}`, `a${ending}.gpg`])
          assert.match(name, new RegExp(pattern));
    }
  });

  it('have an entry for "revert", also if the clusters can only be restored', () => {
    const [, pattern = '$^'] = /\/(.+)\//.exec(whenOf('commandPalette', 'palette.undo')) ?? [];
    for (const { id } of systems)
      assert.match(paletteCapabilitiesOf([withBackup(id)]), new RegExp(pattern), id);
  });

  it('open the configuration from the palette, also if it has no valid cluster', () => {
    assert.equal(whenOf('commandPalette', 'cluster.openConfig'), 'isWorkspaceTrusted');
  });
});

describe('The icon of a cluster type', () => {
  it('is a codicon that no other type has', () => {
    const css = readFileSync(require.resolve('@vscode/codicons/dist/codicon.css'), 'utf8');
    const icons = systems
      .map(({ icon }) => icon)
      .filter((icon) => css.includes(`.codicon-${icon}:`));
    assert.equal(new Set(icons).size, systems.length);
  });
});
