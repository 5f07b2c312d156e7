import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { manifestSchema } from '../../../src/core/model/manifest';
import { run } from '../../programs/processes';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { printedBlock } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { IncrementalSite } from '../incremental/support/incrementalSite';

const VOLUME = 'volume/node1/shop_data';
const FILL = `rm -rf ./*; mkdir -p cache pages level
  for name in rows app.log cache/big pages/first pages/first.log level/CURRENT level/000003.log; do
    echo saved > $name
  done
  echo saved > a.log; ln a.log twin`;
const SAVED = ['level/000003.log', 'level/CURRENT', 'pages/first', 'rows', 'twin'];
const ONLY_EXCLUDED = `mkdir -p logs cache
  for name in app.log cache/big cache/new logs/new.log; do echo newer > $name; done`;
const DAMAGE = `${ONLY_EXCLUDED}; rm -r pages/first level; mkdir -p added
  for name in rows added/file logs/note; do echo newer > $name; done`;
const CONTENTS = 'grep -r . . | LC_ALL=C sort';
const RULES = { '*': ['*.log'], shop_data: ['/cache'] };

const listingSchema = z.object({ entries: z.array(z.object({ path: z.string() })) });
const listSchema = z.object({ backups: z.array(z.object({ manifest: manifestSchema })) });

for (const [format, incremental, version] of [
  ['in one file', false, 12],
  ['that is incremental', true, 13],
] as const) {
  describe(`Excluded paths in the volumes of a backup ${format}`, () => {
    useQuickResticKeys();
    let site: IncrementalSite;
    let cli: CliWorkspace;
    let backup: string;
    const inData = (script: string) => site.inVolume('shop_data', script);
    const configure = (fields: object) =>
      cli.configure({
        shop: {
          system: 'docker',
          host: site.engine.host,
          encryption: { passphrase: { env: 'KEY' } },
          incremental,
          ...fields,
        },
      });

    async function type(command: string, exitCode = 0): Promise<string> {
      const { code, out, err } = await cli.run(command.split(' '));
      assert.equal(code, exitCode, out + err);
      return (out + err).replace(/\s+/g, ' ');
    }

    async function newest() {
      const { backups } = listSchema.parse(await cli.json(['list', 'shop']));
      return backups[0]?.manifest ?? assert.fail();
    }

    async function filesIn(id: string, folder = `${VOLUME}/`): Promise<string[]> {
      const files: string[] = [];
      for (const { path } of listingSchema.parse(await cli.json(['ls', id, folder])).entries) {
        if (!path.endsWith('/')) files.push(path.slice(VOLUME.length + 1));
        else if (path !== folder) files.push(...(await filesIn(id, path)));
      }
      return files.sort();
    }

    const replace = (id = backup, exitCode = 0) =>
      type(`restore ${id} --only ${VOLUME} --conflict replace --yes`, exitCode);

    before(async () => {
      site = await IncrementalSite.make();
      cli = new CliWorkspace(site.fixture.folder, { KEY: 'a made-up passphrase' });
      await inData(FILL);
      await configure({ folders: { exclude: ['*.log', 'cache'] } });
    });
    after(() => site.remove());

    it('are not those that were written for folders', async () => {
      await type('backup shop');
      const manifest = await newest();
      assert.equal(manifest.version, incremental ? 3 : 12);
      assert.equal((await filesIn(manifest.id)).length, SAVED.length + 4);
      assert.doesNotMatch(await type('status shop --verbose'), /exclu/);
    });

    it('are chosen as the manual says, and leave a database whole', async () => {
      const printed = printedBlock('docs/compose.md', 'Leave out files inside volumes');
      await type(printed.trim().replace('cluster-backup ', '').replaceAll("'", ''));
      await type('backup shop');
      const manifest = await newest();
      backup = manifest.id;
      assert.equal(manifest.version, version);
      assert.deepEqual(await filesIn(backup), SAVED);
      assert.equal(await type(`cat ${backup} ${VOLUME}/twin`), 'saved ');
      assert.match(await type(`show ${backup} --contents`), /left out: \*\.log, \/cache/);
      assert.match((await cli.run(['cat', backup, `${VOLUME}/app.log`])).err, /excluded/);
      await type(`verify ${backup}`);
      await type(`verify ${backup} --restore`);
    });

    it('stay in a restore from an export @variant', async () => {
      const file = join(cli.folder, 'exported.docker.tar.gpg');
      await type(`export ${backup} ${file}`);
      await inData(`${FILL}; ${DAMAGE}`);
      await type(
        `restore ${file} --to shop --passphrase-env KEY --only ${VOLUME} --conflict replace --yes`,
      );
      assert.equal(await inData('cat rows app.log cache/new'), 'saved\nnewer\nnewer\n');
    });

    it('are no difference', async () => {
      await inData(FILL);
      await replace();
      await inData(`${ONLY_EXCLUDED}; rm pages/first.log`);
      assert.doesNotMatch(await type(`diff ${backup}`), /log|cache|pages/);
      assert.match(await type(`restore ${backup} --only ${VOLUME} --dry-run`), /Nothing/);
    });

    it('stay in a replace and when going back, which loses no other file', async () => {
      const before = await inData(`${FILL}; ${DAMAGE}; ${CONTENTS}`);
      // The backup decides, whatever is excluded today.
      await configure({ excludeInVolumes: { '*': ['rows', 'added'] } });
      const restored = await replace();
      const lines = (names: string[], text: string) => names.map((name) => `./${name}:${text}`);
      assert.deepEqual(
        (await inData(CONTENTS)).trim().split('\n'),
        [
          ...lines([...SAVED, 'a.log', 'pages/first.log'], 'saved'),
          ...lines(['app.log', 'cache/big', 'cache/new', 'logs/new.log'], 'newer'),
        ].sort(),
      );
      assert.deepEqual(await filesIn((await newest()).id), [
        'added/file',
        'logs/note',
        'rows',
        'twin',
      ]);
      await inData('echo later > cache/later');
      const [, goBack = ''] = /"cluster-backup (restore \w+ --go-back)/.exec(restored) ?? [];
      await type(`${goBack} --yes`);
      assert.equal(await inData(`rm cache/later; ${CONTENTS}`), before);
    });

    it('do not make a volume a conflict that has no other files', async () => {
      await inData(`rm -r ./*; ${ONLY_EXCLUDED}`);
      await type(`restore ${backup} --only ${VOLUME} --yes`);
      assert.equal(await inData('cat rows app.log logs/new.log'), 'saved\nnewer\nnewer\n');
    });

    it('are not deleted with a folder that has the name of a saved file @variant', async () => {
      await inData(`${FILL}; rm rows; mkdir rows; echo newer > rows/kept.log`);
      const args = ['--only', `${VOLUME}/rows`, '--conflict=replace', '--yes'];
      assert.notEqual((await cli.run(['restore', backup, ...args])).code, 0);
      assert.equal(await inData('cat rows/kept.log'), 'newer\n');
    });

    it('keep a volume with other settings from being created again @variant', async () => {
      await site.engine.docker('volume', 'rm', 'shop_data');
      await site.engine.docker('volume', 'create', '--label=other', 'shop_data');
      await inData('echo newer | tee rows app.log');
      const args = ['restore', backup, '--only', VOLUME, '--conflict=replace', '--yes'];
      const { code, out, err } = await cli.run(args);
      assert.notEqual(code, 0);
      const said = (out + err).replace(/\s+/g, ' ');
      const [, files = ''] = /such as app\.log.* select (\S+)\./.exec(said) ?? assert.fail(said);
      await type(`restore ${backup} --only ${files} --conflict replace --yes`);
      assert.equal(await inData('cat rows app.log; rm app.log'), 'saved\nnewer\n');
      await replace();
      assert.doesNotMatch(await site.engine.docker('volume', 'inspect', 'shop_data'), /other/);
    });

    it('stay in the folder of a volume with "o: bind" @variant', async () => {
      const cwd = join(site.fixture.folder, 'bound');
      const inFolder = (script: string) => run('bash', ['-ec', script], { cwd });
      await mkdir(cwd);
      await inFolder('echo saved | tee rows app.log');
      const options = ['type=none', 'o=bind', `device=${cwd}`].map((option) => `--opt=${option}`);
      await site.engine.docker('volume', 'create', ...options, 'bound');
      await configure({ excludeInVolumes: RULES });
      await type('backup shop --only volume/bound');
      const { id } = await newest();
      await inFolder('echo newer | tee rows app.log added');
      await type(`restore ${id} --conflict replace --yes`);
      assert.equal(await inFolder(CONTENTS), './app.log:newer\n./rows:saved\n');
    });

    it('are reported if their volume does not exist @variant', async () => {
      await configure({ excludeInVolumes: { ...RULES, mistyped: ['/cache'] } });
      await cli.run(['backup', 'shop']);
      const { out } = await cli.run(['status', 'shop', '--verbose']);
      assert.match(out.replace(/\s+/g, ' '), /"mistyped" in "excludeInVolumes"/);
    });
  });
}
