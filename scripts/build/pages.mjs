// Builds dist/webview: the editor's pages and their icons.
import { readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { build, bundled, define, find, named, root } from './options.mjs';

/** One script and one style sheet for each page, and the editor's icons. */
export const pages = {
  ...bundled,
  entryPoints: {
    codicon: '@vscode/codicons/dist/codicon.css',
    ...named(find('src/webview/*/main.tsx'), (file) => basename(dirname(file))),
  },
  outdir: 'dist/webview',
  target: 'es2022',
  define,
  loader: { '.ttf': 'file' },
  assetNames: '[name]',
};

const TAB_ICONS = {
  backup: 'archive',
  cluster: 'gear',
  history: 'history',
  overview: 'dashboard',
  plan: 'checklist',
  sheet: 'shield',
};

/** A tab takes no icon of the theme, only a file for light themes and one for dark themes. */
async function writeTabIcons() {
  for (const [page, icon] of Object.entries(TAB_ICONS)) {
    const svg = await readFile(
      join(root, `node_modules/@vscode/codicons/src/icons/${icon}.svg`),
      'utf8',
    );
    for (const [theme, color] of Object.entries({ light: '#424242', dark: '#c5c5c5' }))
      await writeFile(
        join(root, `dist/webview/${page}-${theme}.svg`),
        svg.replaceAll('currentColor', color),
      );
  }
}

/** Returns esbuild's metafile. */
export async function buildPages() {
  const { metafile } = await build(pages);
  await writeTabIcons();
  return metafile;
}
