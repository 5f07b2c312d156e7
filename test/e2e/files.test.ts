import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { repositoryRoot } from '../programs/folders';
import { ensureGpg } from '../programs/tools/gpg';
import { run } from '../programs/processes';
import { waitFor } from '../programs/wait';
import { fixture } from '../support/snapshots/fixtures';
import { tarWith } from '../support/snapshots/swarm';
import { KEY, certificate, ucpArchive, ucpMembers } from '../support/snapshots/ucp';
import { type Theme, type Workbench, openWorkbench } from '../support/editor/workbench';

const EXPLORER = 'Files Explorer';
const INSPECTOR = 'Backup Inspector';
const JEST_FILE = 'button.test.js.snap';
const PASSPHRASE = 'secret12chars';
const MANY = 3_000;
const ETCD_SNAPSHOT = 'test/support/stored/etcd1/3.5.db.gz';
const SHA256_BYTES = 32;
const WEB_SERVICE = {
  ID: 'ggyjkf06eqdcxmwptzvs4pbsc',
  Spec: {
    Name: 'web',
    TaskTemplate: { ContainerSpec: { Image: 'nginx:1.28' } },
    Mode: { Replicated: { Replicas: 2 } },
  },
};

/** Encrypts in the same way as UCP's `--passphrase`. */
async function encryptedByGpg(plain: Buffer): Promise<Buffer> {
  const gpg = await ensureGpg();
  const home = await mkdtemp(join(tmpdir(), 'gpg-'));
  const env = { ...process.env, GNUPGHOME: home };
  try {
    await writeFile(join(home, 'plain'), plain);
    const ways = ['--batch', '--pinentry-mode', 'loopback', '--passphrase', PASSPHRASE];
    const output = ['--output', join(home, 'sealed'), '--symmetric', join(home, 'plain')];
    await run(gpg, [...ways, ...output], { env });
    return await readFile(join(home, 'sealed'));
  } finally {
    await run('gpgconf', ['--kill', 'all'], { env }).catch(() => undefined);
    await rm(home, { recursive: true, force: true });
  }
}

const jestSnapshot = (text: string) =>
  `// Jest Snapshot v1\n\nexports[\`button 1\`] = \`${text}\`;\n`;

/** Returns the files of a repository in which a Jest snapshot has a staged and an unstaged change. */
async function changedRepository(): Promise<Record<string, Buffer>> {
  const cwd = await mkdtemp(join(tmpdir(), 'git-'));
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.invalid'];
  const git = (...words: string[]) => run('git', ['-C', cwd, ...author, ...words]);
  try {
    await git('init', '--template=');
    await writeFile(join(cwd, JEST_FILE), jestSnapshot('committed'));
    await git('add', '.');
    await git('commit', '--no-gpg-sign', '-m', 'Add a button');
    await writeFile(join(cwd, JEST_FILE), jestSnapshot('staged'));
    await git('add', '.');
    await writeFile(join(cwd, JEST_FILE), jestSnapshot('edited'));
    const files: Record<string, Buffer> = {};
    for (const entry of await readdir(cwd, { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      if (entry.isFile()) files[relative(cwd, path)] = await readFile(path);
    }
    return files;
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}

/** An intact backup with many files. */
async function manyFiles(): Promise<Buffer> {
  const tables = Array.from({ length: MANY }, (_, at) => ({
    name: `./ucp-auth-store-data/tables/${String(at).padStart(5, '0')}.db`,
    content: `row ${at}`,
  }));
  return tarWith([...ucpMembers(), ...tables]);
}

/** Relative luminance of a CSS colour, as defined by WCAG 2. */
function luminance(colour: string): number {
  const [r = 0, g = 0, b = 0] = (colour.match(/[\d.]+/g) ?? []).map(Number).map((v) => {
    const part = v / 255;
    return part <= 0.03928 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * r + 0.7152 * g + 0.0722 * b;
}

describe('A person with backup files and no cluster @repeatable', function () {
  this.timeout(240_000);
  let workbench: Workbench;

  before(async () => {
    const snapshot = fixture('consul-1.10-mixed.snap');
    const plain = await ucpArchive();
    const etcd = gunzipSync(await readFile(join(repositoryRoot, ETCD_SNAPSHOT)));
    workbench = await openWorkbench({
      open: 'backup.snap',
      builtIn: ['git', 'git-base'],
      settings: { 'git.enabled': true, 'git.untrackedChanges': 'hidden' },
      files: {
        ...(await changedRepository()),
        'backup.snap': snapshot,
        'MONDAY.SNAP': snapshot,
        'snapshot.tgz': snapshot,
        tuesday: snapshot,
        'services.json': Buffer.from(JSON.stringify([WEB_SERVICE], undefined, 4)),
        'snapshot.db': etcd,
        // Consul's own database has the same layout, but no checksum at its end.
        'raft.db': etcd.subarray(0, -SHA256_BYTES),
        'package.snap': Buffer.concat([Buffer.from('hsqs'), Buffer.alloc(4092)]),
        'damaged.snap': snapshot.subarray(0, 4000),
        'other.tar': snapshot,
        'backup.tar': await encryptedByGpg(await manyFiles()),
        'cut.ucp.tar': plain.subarray(0, Math.floor(plain.length * 0.7)),
        'unsound.ucp.tar': await tarWith([
          { name: './ucp-controller-server-certs/', type: 'directory' },
          { name: './ucp-controller-server-certs/cert.pem', content: certificate('expired') },
          { name: './ucp-kv/snap.db', content: KEY },
        ]),
      },
    });
  });
  after(() => workbench.close());

  const page = () => workbench.customEditorFrame();

  const tabs = () => workbench.page.locator('.tabs-container .tab');
  const inspected = (name: string) => page().getByRole('heading', { level: 1, name }).waitFor();
  const binaryNote = () => workbench.page.getByText('either binary or uses an unsupported');
  const closeAll = async () => {
    await workbench.runCommand('View: Close All Editors');
    await tabs().first().waitFor({ state: 'detached' });
  };

  /** Waits for exactly these tabs. A preview tab is in brackets. */
  async function expectTabs(...expected: string[]): Promise<void> {
    const titles = () =>
      tabs().evaluateAll((all) =>
        all.map((tab) => {
          const title = tab.querySelector('.label-name')?.textContent ?? '';
          return tab.querySelector('.italic') ? `(${title})` : title;
        }),
      );
    const areShown = async () => {
      assert.deepEqual(await titles(), expected);
      return true;
    };
    await waitFor('the tabs', areShown, { timeoutMs: 30_000 });
  }

  const openWith = async (name: string): Promise<void> => {
    await workbench.openView('Explorer');
    const question = workbench.page.getByPlaceholder(`Select editor for '${name}'`);
    await workbench.contextMenu(EXPLORER, name, 'Open With...', question);
    const editors = await workbench.quickPickItems();
    assert.deepEqual(
      editors.filter((label) => /Backup|Snapshot/.test(label)),
      [INSPECTOR],
    );
    await workbench.pick(INSPECTOR);
  };

  describe('with a Consul snapshot', () => {
    it('sees backup.snap in the inspector, although it was opened before the extension', async () => {
      await page().getByText('ACLToken').first().waitFor();
      await expectTabs('backup.snap');
    });

    for (const theme of ['light', 'high-contrast', 'high-contrast-light', 'dark'] as Theme[]) {
      it(`can read the page in ${theme}`, async () => {
        await workbench.setTheme(theme);
        // The page gets the new theme later than the window.
        await page().locator(`body[data-vscode-theme-kind="vscode-${theme}"]`).waitFor();
        const heading = page().getByRole('heading').first();
        const [text, back] = await heading.evaluate((element) => [
          getComputedStyle(element).color,
          getComputedStyle(document.body).backgroundColor,
        ]);
        const a = luminance(text);
        const b = luminance(back);
        const contrast = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
        assert.ok(contrast >= 4.5, `${text} on ${back}: ${contrast.toFixed(1)}`);
        assert.equal(b > 0.5, theme.includes('light'), 'it wears the theme');
      });
    }

    it('sees the metadata first, and the contents before the details', async () => {
      await page().getByRole('row', { name: /^kv\// }).waitFor();
      const headings = await page().getByRole('heading', { level: 2 }).allInnerTexts();
      assert.deepEqual(
        headings.slice(0, 3).map((text) => text.trim()),
        ['Verified', 'Metadata', 'Protection'],
      );
      assert.match(headings.join(), /Contents[^]*Details/);
    });

    it('reopens it in the text editor, and stays there', async () => {
      await workbench.runCommand('View: Reopen Editor With...');
      await workbench.pick('Text Editor');
      await binaryNote().waitFor();
      // Files are examined in order, so the first tab would have been replaced before this one.
      await workbench.openFile('MONDAY.SNAP');
      await inspected('MONDAY.SNAP');
      await expectTabs('backup.snap', 'MONDAY.SNAP');
      await tabs().first().click();
      await binaryNote().waitFor();
      await closeAll();
    });

    it('previews it with a click in the Explorer, and keeps it with a double click', async () => {
      await workbench.openView('Explorer');
      const row = await workbench.row(EXPLORER, 'backup.snap');
      await row.click();
      await inspected('backup.snap');
      await expectTabs('(backup.snap)');
      await workbench.page.locator('.explorer-folders-view:focus-within').waitFor();
      await row.dblclick();
      await expectTabs('backup.snap');
      await inspected('backup.snap');
      await closeAll();
    });

    it('sees what is wrong with a damaged snapshot, and what can still be read', async () => {
      await workbench.openFile('damaged.snap');
      const verdict = page().getByRole('region', { name: /Damaged|Incomplete/ });
      await verdict.getByText('Details').click();
      await verdict.getByText('snapshot.truncated').waitFor();
      await page().getByText('Register').first().waitFor();
    });

    it('opens files with other names through Open With… and the Explorer’s menu', async () => {
      await openWith('snapshot.tgz');
      await inspected('snapshot.tgz');
      await workbench.contextMenu(
        EXPLORER,
        'tuesday',
        'Open as Backup',
        tabs().filter({ hasText: 'tuesday' }),
      );
      await inspected('tuesday');
      await page().getByRole('heading', { name: 'Verified' }).waitFor();
      await closeAll();
    });
  });

  describe('with .snap files of other tools', () => {
    it('sees a Jest snapshot as text, at the line of a search result', async () => {
      await workbench.openView('Search');
      await workbench.page.locator('.search-view textarea').first().fill('`edited`');
      await workbench.page.locator('.search-view .findInFileMatch').click();
      await workbench.page
        .locator('.statusbar')
        .getByText(/^Ln 3, /)
        .waitFor();
      await expectTabs(`(${JEST_FILE})`);
    });

    it('sees git’s diffs of a Jest snapshot', async () => {
      await workbench.openView('Source Control');
      const changes = workbench.page.locator('.scm-view .monaco-list-row', { hasText: JEST_FILE });
      const diff = workbench.page.locator('.monaco-diff-editor');
      for (const [at, kind, text] of [
        [0, 'Index', 'committed'],
        [1, 'Working Tree', 'edited'],
      ] as const) {
        await changes.nth(at).click();
        await diff.getByText(text).first().waitFor();
        await expectTabs(`(${JEST_FILE} (${kind}))`);
      }
    });

    it('sees what VS Code shows for a package of Ubuntu', async () => {
      await closeAll();
      await workbench.openFile('package.snap');
      await binaryNote().waitFor();
      await workbench.openFile('backup.snap');
      await inspected('backup.snap');
      await tabs().first().click();
      await binaryNote().waitFor();
      await closeAll();
    });
  });

  describe('with a UCP or MKE backup', () => {
    it('opens an encrypted backup with a generic file name, and enters its passphrase', async () => {
      await openWith('backup.tar');
      await page().getByRole('heading', { name: 'This backup is encrypted' }).waitFor();
      await page().getByRole('button', { name: 'Enter Passphrase…' }).click();
      await workbench.answer('not the one at all', { expect: 'Enter the passphrase' });
      await workbench.answer(PASSPHRASE, { expect: 'That passphrase was wrong' });
      await page().getByRole('heading', { name: 'Verified' }).waitFor();
      await page().getByText('Unknown: not in the archive').first().waitFor();
      await page().getByText('With a passphrase (OpenPGP)').waitFor();
    });

    it('sees that the vendor’s rule is met, and which certificates have expired', async () => {
      const rule = page().getByRole('table', { name: 'The vendor’s rule for valid backups' });
      assert.equal(await rule.getByRole('cell', { name: 'Holds' }).count(), 2);
      const certificates = page().getByRole('region', { name: 'Certificates' });
      await certificates
        .getByText(/Expired .* ago/)
        .first()
        .waitFor();
      const filter = page().getByRole('searchbox', { name: 'Filter certificates' });
      await filter.fill('controller-server');
      await certificates.getByText(/^2 of \d+ certificates$/).waitFor();
      await filter.fill('');
    });

    it('sorts its volumes from the keyboard', async () => {
      const volumes = page().getByRole('table', { name: 'Volumes' });
      await volumes.getByRole('button', { name: 'Size' }).focus();
      await workbench.page.keyboard.press('Enter');
      const first = volumes.getByRole('row').nth(1);
      assert.match(await first.innerText(), /^ucp-auth-store-data\s+3,00\d/);
      const sorted = await volumes.locator('[aria-sort="descending"]').innerText();
      assert.equal(sorted.trim(), 'Size');
    });

    it('finds files in all volumes, and browses folders', async () => {
      const find = page().getByRole('searchbox', { name: 'Find in the contents' });
      const grid = page().getByRole('treegrid', { name: 'Contents' });
      await find.fill('key.pem');
      await grid.getByRole('row', { name: /^ucp-controller-server-certs\/key\.pem/ }).waitFor();
      await find.fill('TABLES/02999');
      await grid.getByRole('row', { name: /tables\/02999\.db/ }).waitFor();
      await find.fill('row 2998');
      await grid.getByRole('row', { name: /tables\/02998\.db.*match in the value/ }).waitFor();
      await page().getByRole('button', { name: 'Find the files of ucp-auth-store-data' }).click();
      await grid.getByRole('row', { name: /^tables\// }).focus();
      await workbench.page.keyboard.press('ArrowRight');
      await grid.getByRole('button', { name: 'Show more' }).click();
      await grid.getByRole('row', { name: /00699\.db/ }).waitFor();
      await page().getByRole('button', { name: 'Show all' }).click();
      await grid.getByRole('row', { name: /^ucp-kv\// }).waitFor();
    });

    it('sees a private key masked until Show Secrets is clicked', async () => {
      const find = page().getByRole('searchbox', { name: 'Find in the contents' });
      await find.fill('server-certs/key.pem');
      const key = page().getByRole('row', { name: /^ucp-controller-server-certs\/key\.pem/ });
      await key.click();
      const text = workbench.page.locator('.monaco-editor .view-lines');
      await text.getByText('********').waitFor();
      await workbench.page.getByRole('button', { name: 'Show Secrets' }).click();
      await workbench.page.getByRole('tab', { name: /with secrets/ }).waitFor();
      await text.getByText('********').waitFor({ state: 'detached' });
      await workbench.runCommand('View: Close All Editors');
    });

    it('sees what is wrong with an incomplete or unusable backup', async () => {
      await workbench.openFile('cut.ucp.tar');
      await page().getByRole('heading', { name: 'Incomplete' }).waitFor();
      await page().getByText('Incomplete: the archive ends').waitFor();
      await page().getByRole('cell', { name: 'not in the readable part' }).waitFor();
      assert.ok(await page().getByRole('button', { name: 'Restore…' }).isDisabled());

      await workbench.openFile('unsound.ucp.tar');
      await page().getByRole('heading', { name: 'Complete, but not usable' }).waitFor();
      await page().getByRole('cell', { name: 'missing or empty' }).waitFor();
    });

    it('sees a Consul snapshot correctly when its name ends with .tar', async () => {
      await openWith('other.tar');
      await page().getByText('Consul snapshot').first().waitFor();
      await page().getByText('ACLToken').first().waitFor();
    });
  });

  describe('with the output of "docker service inspect"', () => {
    it('sees its services, and what it lacks', async () => {
      await closeAll();
      await workbench.openView('Explorer');
      const tab = tabs().filter({ hasText: 'services.json' });
      await workbench.contextMenu(EXPLORER, 'services.json', 'Open as Backup', tab);
      await page().getByRole('heading', { name: 'Only services' }).waitFor();
      await page().getByText('nginx:1.28').waitFor();
      await workbench.screenshotsInThemes('service-list');
    });
  });

  describe('with databases', () => {
    it('opens etcd’s snapshot.db in the inspector, and leaves another database alone', async () => {
      await closeAll();
      await workbench.openView('Explorer');
      await (await workbench.row(EXPLORER, 'raft.db')).dblclick();
      await binaryNote().waitFor();
      await (await workbench.row(EXPLORER, 'snapshot.db')).dblclick();
      await inspected('snapshot.db');
      await tabs().filter({ hasText: 'raft.db' }).click();
      await binaryNote().waitFor();
    });
  });
});
