import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PALETTE_CAPABILITIES } from '../../src/vscode/commands/paletteCapabilities';
import { commands, contextKeys, paletteAliases, settings, views } from '../../src/ids';
import { COMMAND_TYPES } from '../../src/core/fixAction';
import { paletteTitle } from '../../src/vscode/ui/messages/fixButtons';
import { editors } from '../../src/systems/formats';
import { FURTHER_PALETTE_WORDS, PALETTE_WORDS } from '../support/editor/paletteWords';

interface Manifest {
  contributes: {
    commands: { command: string; title: string; category: string }[];
    views: Record<string, { id: string }[]>;
    viewsWelcome: { when?: string; contents: string }[];
    customEditors: { viewType: string }[];
    configuration: { properties: Record<string, { scope: string }> };
    menus: Record<string, { command?: string; submenu?: string; when?: string; group?: string }[]>;
    submenus: { id: string }[];
  };
}

const root = join(__dirname, '../../..');
const read = (name: string): string => readFileSync(join(root, name), 'utf8');
const manifest = JSON.parse(read('package.json')) as Manifest;
const { contributes } = manifest;

/** As in VS Code, a label matches if it contains the text, or if the text's words begin some of its words, in order. */
function matches(label: string, text: string): boolean {
  return label.includes(text) || new RegExp(`\\b${text.split(' ').join('.*\\b')}`).test(label);
}

/** The titles that the palette can show for a text, in its alphabetical order. */
function paletteTitles(text: string): string[] {
  const texts = JSON.parse(read('package.nls.json')) as Record<string, string>;
  // A command for the active tab is only there on such a tab.
  const hidden = (contributes.menus['commandPalette'] ?? [])
    .filter(({ when = '' }) => when === 'false' || when.includes('resourceScheme'))
    .map(({ command }) => command);
  return contributes.commands
    .filter(({ command }) => !hidden.includes(command))
    .map(({ category, title }) => ({ category, title: texts[title.slice(1, -1)] ?? '' }))
    .filter(({ category, title }) => matches(`${category}: ${title}`.toLowerCase(), text))
    .map(({ title }) => title)
    .sort((a, b) => a.localeCompare(b, 'en'));
}

describe('ids and package.json', () => {
  it('have the same commands', () => {
    const declared = contributes.commands.map((c) => c.command).sort();
    assert.deepEqual(declared, [...Object.values(commands), ...Object.keys(paletteAliases)].sort());
  });

  it('have the same views, editors and settings', () => {
    const declared = Object.values(contributes.views).flatMap((list) => list.map((v) => v.id));
    assert.deepEqual(declared, [views.clusters, views.search, views.activity]);
    assert.deepEqual(
      contributes.customEditors.map((e) => e.viewType),
      [...editors.keys()],
    );
    assert.deepEqual(
      Object.keys(contributes.configuration.properties).sort(),
      Object.values(settings).sort(),
    );
  });

  it('have only existing commands in menus', () => {
    const known = new Set<string>([...Object.values(commands), ...Object.keys(paletteAliases)]);
    const used = Object.values(contributes.menus).flatMap((list) =>
      list.flatMap((m) => m.command ?? []),
    );
    assert.ok(used.length > 20);
    assert.deepEqual(
      used.filter((id) => !known.has(id)),
      [],
    );
  });

  it('have submenus that are declared, filled and used', () => {
    const declared = contributes.submenus.map(({ id }) => id);
    const used = Object.values(contributes.menus).flatMap((l) => l.flatMap((m) => m.submenu ?? []));
    assert.deepEqual(new Set(used), new Set(declared));
    for (const id of declared) assert.ok((contributes.menus[id] ?? []).length > 1, id);
  });

  it('have a menu entry for each command that is not in the palette', () => {
    const { commandPalette = [], ...menus } = contributes.menus;
    const hidden = commandPalette.filter(({ when }) => when === 'false').map((m) => m.command);
    const shown = Object.values(commands).filter((id) => !hidden.includes(id));
    // The keyboard opens a row's menu, which does not list the inline icons.
    const entries = Object.values(menus).flatMap((l) =>
      l.filter((m) => !m.group?.startsWith('inline')),
    );
    const aliased = Object.values(paletteAliases);
    // Show Log and Restore… do what these do.
    const merged = [commands.showLog, commands.planRestore];
    const reachable = [...shown, ...aliased, ...entries.map(({ command }) => command), ...merged];
    assert.deepEqual(
      Object.values(commands).filter((id) => !reachable.includes(id)),
      [],
    );
  });

  it('have the right command first in the palette for each phrase that a person would type', () => {
    const missed = Object.entries({ ...PALETTE_WORDS, ...FURTHER_PALETTE_WORDS })
      .map(([phrase, wanted]) => ({ phrase, wanted, first: paletteTitles(phrase)[0] }))
      .filter(({ wanted, first }) => !first?.startsWith(wanted));
    assert.deepEqual(missed, []);
  });

  it('have no title twice in the palette', () => {
    const titles = paletteTitles('');
    assert.equal(new Set(titles).size, titles.length, titles.join());
  });

  it('have each command in the palette that advice names', () => {
    const titles = paletteTitles('');
    const missing = COMMAND_TYPES.map((type) => paletteTitle(type).replace('…', '')).filter(
      (named) => !titles.some((title) => title.startsWith(named)),
    );
    assert.deepEqual(missing, []);
  });

  it('use only known context keys in welcome views', () => {
    const whens = contributes.viewsWelcome.flatMap((w) => (w.when === undefined ? [] : [w.when]));
    for (const when of whens) {
      assert.match(when, new RegExp(`^${contextKeys.state} == (empty|untrusted|loading|ready)$`));
    }
  });

  it('use only known capabilities in the conditions of the palette', () => {
    const rules = contributes.menus['commandPalette'] ?? [];
    const words = rules.flatMap(({ when = '' }) => {
      const [, pattern = ''] = new RegExp(`${contextKeys.can} =~ /([^/]+)/`).exec(when) ?? [];
      return pattern.match(/\w+/g) ?? [];
    });
    assert.ok(words.length > 5);
    const known = Object.keys(PALETTE_CAPABILITIES);
    assert.deepEqual(
      words.filter((word) => !known.includes(word)),
      [],
    );
    // If one value contained another, a pattern would match both.
    const inside = known.filter((word) => known.some((one) => one !== word && one.includes(word)));
    assert.deepEqual(inside, []);
  });

  it('match context values with anchored patterns only', () => {
    const whens = Object.values(contributes.menus).flatMap((l) => l.map((m) => m.when ?? ''));
    for (const [, pattern] of whens.join('\n').matchAll(/viewItem =~ \/(.*)\//g)) {
      assert.ok(pattern?.startsWith('^'), `not anchored: ${pattern ?? ''}`);
    }
  });

  it('put Delete Backup last in the context menu', () => {
    const menu = contributes.menus['view/item/context'] ?? [];
    const groups = menu.filter((m) => !m.group?.startsWith('inline'));
    const last = groups
      .map((m) => m.group ?? '')
      .sort()
      .at(-1);
    assert.equal(menu.find((m) => m.group === last)?.command, commands.deleteBackup);
  });

  it('have a text for every placeholder, and no unused text', () => {
    const texts = JSON.parse(read('package.nls.json')) as Record<string, string>;
    const used = [...read('package.json').matchAll(/"%([^%"]+)%"/g)].map(([, key]) => key);
    assert.deepEqual([...new Set(used)].sort(), Object.keys(texts).sort());
  });

  it('link only to existing commands in welcome texts', () => {
    const texts = Object.values(JSON.parse(read('package.nls.json')) as Record<string, string>);
    const linked = texts.flatMap((t) => [...t.matchAll(/command:([\w.]+)/g)].map(([, id]) => id));
    const known = new Set<string>([...Object.values(commands), 'workbench.trust.manage']);
    assert.ok(linked.length >= 3);
    assert.deepEqual(
      linked.filter((id) => !known.has(id ?? '')),
      [],
    );
  });
});
