import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmod, mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { joinPieces } from '../../../src/systems/docker/recoverySheet/manualFolders';
import { ensureDebianPackage } from '../../programs/debian';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { ensureGpg } from '../../programs/tools/gpg';
import { printedSection } from '../../support/printedCommands';
import { smallCluster, swarmArchive, tarWith } from '../../support/snapshots/swarm';
import { checkSwarmArchive } from '../../support/snapshots/swarmDamage';
import { asVersion1 } from '../../support/snapshots/swarmVersion1';
import { CliWorkspace } from '../cli/support/cliWorkspace';

const exec = promisify(execFile);

describe('swarm backups and standard tools @repeatable', function () {
  this.timeout(300_000);
  let folder: string;
  let remove: () => Promise<void>;
  const shell = async (script: string, cwd = folder): Promise<string> => {
    const { stdout } = await exec('bash', ['-euo', 'pipefail', '-c', script], {
      cwd,
      maxBuffer: 64 << 20,
    });
    return stdout;
  };

  before(async () => {
    ({ path: folder, remove } = await temporaryFolder('archive'));
    await ensureDebianPackage('attr', 'setfattr', () => undefined);
    await mkdir(join(folder, 'tree'));
    await shell(
      `umask 022
      mkdir -p deep/er/${'long-'.repeat(30)} empty; echo hello > a.txt; ln a.txt hard
      ln -s /etc/hosts out; ln -s ../nowhere up; mkfifo pipe
      echo x > deep/er/${'long-'.repeat(30)}/${'name-'.repeat(40)}
      printf 'b%.0s' {1..70000} > deep/b.bin; chmod 4750 deep/b.bin; chmod 1777 empty
      chown 1234:4321 a.txt; chown -h 7:8 out; chown 3000000:3 deep/b.bin
      touch -h -d '2001-02-03 04:05:06' a.txt out deep; touch -d '1960-01-01' empty
      setfattr -n user.note -v 'line one
two = 2' a.txt; setfattr -n trusted.mark -v 0x00ff10 deep
      truncate -s 5M sparse; printf end | dd of=sparse bs=1 seek=3000000 conv=notrunc status=none
      touch "$(printf 'not\\xffutf8')" 'with
line'`,
      join(folder, 'tree'),
    );
  });
  after(() => remove());

  const listing = (place: string) =>
    shell(
      `cd ${place}; find . -printf '%P|%y|%m|%U|%G|%s|%l|%n|%Ts\\n' | sed 's/^\\([^|]*|d|[^|]*|[^|]*|[^|]*|\\)[0-9]*/\\1/' | LC_ALL=C sort
       getfattr -h -d -m - -e hex -R . | LC_ALL=C sort; sha256sum < sparse; sha256sum deep/b.bin`,
    );

  const forms = {
    'pax with extended attributes': `--format=posix --xattrs --xattrs-include='*'`,
    'GNU, with its long names and links': '--format=gnu',
    'GNU sparse': '--format=gnu -S',
    'pax sparse': '--format=posix -S',
    'pax sparse of the first kind': '--format=posix -S --sparse-version=0.1',
  };
  for (const [what, options] of Object.entries(forms)) {
    it(`store a tar file and return it unchanged: ${what}`, async () => {
      const place = what.replace(/\W/g, '');
      await shell(`tar -c ${options} --numeric-owner -C tree -f ${place}.tar .`);
      const tar = await readFile(join(folder, `${place}.tar`));
      const archive = await swarmArchive({ volumes: [{ node: 'n1', name: 'data', tar }] }, 10_007);
      const { report, code, message } = await checkSwarmArchive(archive);
      assert.equal(code, undefined, message);
      const [files, bytes] = (
        await shell(
          `find tree -type f -printf '%i %s\\n' | sort -u | awk '{n++; s+=$2} END {print n, s}'`,
        )
      )
        .trim()
        .split(' ');
      assert.equal(report.counts['File'], Number(files));
      assert.equal(report.facts['refused'], undefined);
      await writeFile(join(folder, `${place}.swarm.tar`), archive);
      await shell(
        `mkdir ${place} ${place}.put; tar -xf ${place}.swarm.tar -C ${place}
         (cd ${place} && sha256sum -c --quiet --strict SHA256SUMS)
         tar -xOf ${place}.swarm.tar --wildcards 'volumes/n1/data/tar.*' | gzip -dc |
           tar -x --xattrs --xattrs-include='*' --numeric-owner -p -C ${place}.put`,
      );
      const summary = JSON.parse(await readFile(join(folder, place, 'summary.json'), 'utf8')) as {
        contents: { fileBytes: number }[];
      };
      assert.equal(summary.contents[0]?.fileBytes, Number(bytes));
      const before = await listing('tree');
      const after = await listing(`${place}.put`);
      if (options.includes('xattrs')) assert.equal(after, before);
      else {
        const plain = (text: string) =>
          text.split('\n').filter((line) => !/^(user|trusted)\.|^# file: |^$/.test(line));
        assert.deepEqual(plain(after), plain(before));
      }
    });
  }

  it('are inspected and verified on the command line, also when gpg encrypted them', async () => {
    const place = new CliWorkspace(join(folder, 'cli'));
    await mkdir(place.folder);
    const plain = await swarmArchive(await smallCluster());
    await writeFile(join(place.folder, 'x.swarm.tar'), plain);
    await writeFile(join(place.folder, 'other-name'), plain);
    const gpg = await ensureGpg();
    const home = join(folder, 'g');
    await mkdir(home);
    await chmod(home, 0o700);
    for (const name of ['x.swarm.tar.gpg', 'unnamed.gpg']) {
      await exec(gpg, [
        '--homedir',
        home,
        '--batch',
        '--pinentry-mode',
        'loopback',
        '--passphrase',
        'pw',
        '--symmetric',
        '-o',
        join(place.folder, name),
        join(place.folder, 'x.swarm.tar'),
      ]);
    }
    const env = { PW: 'pw' };
    for (const name of ['x.swarm.tar', 'other-name', 'x.swarm.tar.gpg', 'unnamed.gpg']) {
      const options = name.endsWith('.gpg') ? ['--passphrase-env', 'PW'] : [];
      const verified = await place.run(['verify', `./${name}`, ...options], env);
      assert.equal(verified.code, 0, verified.err);
      assert.match(verified.out, /^OK {2}/);
      const { code, out, err } = await place.run(
        ['show', `./${name}`, '--contents', ...options],
        env,
      );
      assert.equal(code, 0, err);
      assert.match(
        out,
        /shop_web; stack shop +nginx:1 +2 replicas +volume data → \/data; port 8080 → 80\/tcp/,
      );
      assert.match(out, /data; on node1.* +2 +3\.\d+ kB/);
    }
    const whole = await place.run(['show', './x.swarm.tar', '--contents', '--format', 'json']);
    const document = JSON.parse(whole.out) as {
      manifest: { cluster: string };
      contents: { folder: string; files: number; whole: boolean }[];
    };
    assert.equal(document.manifest.cluster, 'production');
    assert.deepEqual(
      document.contents.map(({ folder: at, files, whole: all }) => [at, files, all]),
      [
        ['volumes/node1/data', 2, true],
        ['volumes/node1/empty', 0, true],
      ],
    );
    const inVolume = plain.indexOf('volumes/node1/data/tar.') + 550;
    await writeFile(join(place.folder, 'cut.swarm.tar'), plain.subarray(0, inVolume));
    const cut = await place.run(['show', './cut.swarm.tar', '--contents']);
    assert.equal(cut.code, 3);
    assert.match(cut.err, /snapshot\.truncated/);
    assert.match(cut.out, /^Damaged$/m);
    assert.match(cut.out, /shop_web/);
    assert.equal((await place.run(['verify', './cut.swarm.tar'])).code, 3);
    assert.equal((await place.run(['show', './x.swarm.tar', '--contents', '--kvdetails'])).code, 2);
  });

  for (const version of [1, 2]) {
    it(`can be unpacked with the commands in the documentation: version ${version}`, async () => {
      const place = join(folder, `docs${version}`);
      const home = join(folder, `h${version}`);
      for (const path of [place, home]) await mkdir(path);
      await chmod(home, 0o700);
      const cluster = await smallCluster();
      const archive = await swarmArchive(cluster);
      await writeFile(join(place, 'plain'), version === 1 ? await asVersion1(archive) : archive);
      await writeFile(join(home, 'pw'), 'pw');
      const conf = `batch\npinentry-mode loopback\npassphrase-file ${join(home, 'pw')}\n`;
      await writeFile(join(home, 'gpg.conf'), conf);
      const page = await readFile(join(repositoryRoot, 'docs/reference/swarm-format.md'), 'utf8');
      const commands = printedSection('docs/reference/swarm-format.md', 'Unpack a backup by hand');
      assert.ok(page.includes('leave out `| gzip -dc`'));
      const out = await shell(
        [
          `export GNUPGHOME=${home}; gpg --symmetric -o backup.swarm.tar.gpg plain; rm plain`,
          version === 1 ? commands.replaceAll('| gzip -dc', '') : commands,
          'diff -r data again && find data -printf "%P %m %U:%G\n" | LC_ALL=C sort',
        ].join('\n'),
        place,
      );
      assert.match(out, /SHA256SUMS\n[\s\S]*"format": "cluster-backup\/swarm"/);
      assert.match(out, /definitions\/services\/shop_web\.json: OK/);
      const [, sum = 'none'] = /\n([0-9a-f]{64}) {2}-\n/.exec(out) ?? [];
      assert.ok(out.includes(`"sha256": "${sum}"`), 'the sum by hand is that of the summary');
      assert.match(out, /\na\.txt 640 33:34\n/);
      assert.ok(out.includes(cluster.stacks?.['shop'] ?? '?'));
    });

    it(`can be joined with the command of the recovery sheet, also by BusyBox: version ${version}`, async () => {
      await ensureDebianPackage('busybox-static', 'busybox', () => undefined);
      const content = Buffer.concat([randomBytes(3 << 19), Buffer.alloc(3 << 19, 'text')]);
      const tar = await tarWith([{ name: './mixed', content }]);
      const archive = await swarmArchive({ volumes: [{ node: 'n', name: 'v', tar }] });
      const place = join(folder, `sheet${version}`);
      await mkdir(place);
      await writeFile(join(place, 'x.tar'), version === 1 ? await asVersion1(archive) : archive);
      for (const tools of ['', 'gzip() { busybox gzip "$@"; }; tar() { busybox tar "$@"; };']) {
        const joined = joinPieces('volumes/n/v/tar');
        await shell(`${tools} tar -xf x.tar; ${joined} > joined; rm -r volumes`, place);
        assert.ok((await readFile(join(place, 'joined'))).equals(tar), tools);
      }
    });
  }

  it('use the same amount of memory at any size', async () => {
    const child = join(__dirname, '../../support/snapshots/archiveChild.js');
    const file = join(folder, 'big.swarm.tar');
    const { stdout } = await exec(process.execPath, [child, file, String(300 << 20), '20000']);
    const { grownMiB, times } = JSON.parse(stdout) as {
      grownMiB: number;
      times: Record<string, number>;
    };
    assert.ok((await stat(file)).size > 300 << 20);
    assert.ok(grownMiB < 100, `${grownMiB} MiB more at ${JSON.stringify(times)} ms`);
  });
});
