import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { latin1ToRaw, textToRaw } from '../../../src/core/util/fileName';
import { RESTIC_IMAGE } from '../../../src/core/incremental/settings';
import type { DataReader, HelperShell, UnpackRequest } from '../../../src/core/ports';
import { openDataReader } from '../../../src/restic/read/dataReader';
import { lookAt } from '../../../src/restic/read/inPlace/helperFiles';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { IncrementalSite, NEVER } from './support/incrementalSite';

const PLACE = '/data/volume/files';
const MIB = 1 << 20;
const FILL = String.raw`
  random() { head -c $1 /dev/urandom > $2; }
  random 8M renamed; random 8M grows; random 2M shrinks; random 4M linked; ln linked linked2
  echo start > sparse; truncate -s 40M sparse; echo start > small-sparse; truncate -s 4M small-sparse
  mkdir -p a/b a.b folder1 folder2 $'odd\xff'; ln -s $'to\xfe' link1; ln -s a link2; mkfifo pipe
  for name in a/b/c a-b a.b/c folder1/x folder2/x file{1,2,3,4} twin{1,2} db $'odd\xff/\x81' \
    a$'\n'{,b} a$'\x01' a$'\x02'a a$'\v'a a$'\t' '$HOME [*]\ ' -rf; do echo saved > "./$name"; done
  chown 70:71 .; chmod 2750 .; find . -exec touch -h -d @1600000000 {} +`;
const DESCRIBE = `{ find . -exec stat -c '%N %F %a %u:%g %Y' {} +
  find . -type f -exec stat -c '%n %h' {} + -exec md5sum {} +; } | sort`;
const patch = (name: string) =>
  `echo other | dd of=${name} conv=notrunc 2>/dev/null; touch -r db ${name}`;

describe('Restoring in place with restic', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  let reader: DataReader;
  let whole: UnpackRequest;
  let original: string;
  const inPlace = (script: string, folder = PLACE) =>
    site.engine.docker('exec', '-w', folder, 'helper', 'sh', '-ec', script);
  const shell: HelperShell = ({ command, input, onErrorOutput }) => {
    const child = spawn(site.engine.cli, [
      '-H',
      site.engine.host,
      'exec',
      '-i',
      'helper',
      ...command,
    ]);
    const closed = once(child, 'close');
    let errors = '';
    input.pipe(child.stdin).on('error', () => undefined);
    child.stderr.on('data', (chunk: Buffer) => {
      errors += String(chunk);
      onErrorOutput?.(chunk);
    });
    const end = () => closed.then(([code]) => ({ code: Number(code), errors: errors.trim() }));
    return Promise.resolve({ output: child.stdout, end });
  };
  const unpack = (more: Partial<UnpackRequest> = {}) =>
    reader.unpack(shell, { ...whole, ...more }, site.fixture.context({}));
  const survey = async (more: Partial<UnpackRequest> = {}) => {
    const request = { ...whole, ...more, compares: true };
    const { space, ...rest } = await reader.survey(shell, request, site.fixture.context({}));
    assert.ok('free' in space);
    return { ...space, ...rest };
  };
  /** Also checks the space that was foreseen. */
  const restoreAll = async () => {
    const before = await survey();
    await unpack();
    assert.equal(await inPlace(DESCRIBE), original);
    const growth = before.free - 4096 * Number(await inPlace('stat -f -c %a .'));
    assert.ok(Math.abs(before.growth - growth) < MIB / 4, `${before.growth} for ${growth}`);
    assert.equal(before.isSame, false);
  };

  before(async () => {
    site = await IncrementalSite.make();
    await site.inVolume('files', FILL);
    const [content] = (await site.backUp({ mode: 'live' })).data.contents;
    assert.ok(content);
    whole = { ...content, phase: 'Writing' };
    reader = openDataReader(await site.readingOptions());
    await site.engine.docker(
      ...['run', '-d', '--name=helper', '--stop-timeout=0', '--network=none', '--entrypoint=sleep'],
      ...['-v', 'files:/original:ro', '--tmpfs', `${PLACE}:size=24m`, RESTIC_IMAGE, '9999'],
    );
    original = await inPlace(DESCRIBE, '/original');
  });
  after(() => site.remove());

  it('fills a disk that fits the files only with their holes and hard links', async () => {
    assert.equal(await lookAt(shell, whole, NEVER), 'empty');
    await restoreAll();
    assert.equal(await lookAt(shell, whole, NEVER), 'hasData');
    const { isSame, free } = await survey();
    assert.ok(isSame === true && free < 0.05 * 24 * MIB);
  });

  it('frees space before it needs it, and keeps the files that it can use', async () => {
    const inodes = await inPlace('stat -c %i grows shrinks linked sparse db');
    await inPlace(`mv renamed z; truncate -s 1M grows; head -c ${3 * MIB} z >> shrinks
      head -c ${4 * MIB} z > small-sparse`);
    await restoreAll();
    assert.equal(await inPlace('stat -c %i grows shrinks linked sparse db'), inodes);
  });

  it('restores what has changed without a new size or time', async () => {
    await inPlace(['sparse', 'linked', 'file1'].map(patch).join('\n'));
    await restoreAll();
    await inPlace('ln -sfn b link2; touch -h -r db link2');
    await restoreAll();
  });

  it('restores paths of any other type, and never writes through a link', async () => {
    await inPlace(String.raw`mkdir /tmp/out; echo mine > /tmp/out/x; rm -r file? folder? link? pipe
      mkfifo file1; ln -s /tmp/out/x file2; ln db file4; ln -f twin1 twin2
      ln -s /tmp/out folder1; : > folder2; mkdir -p file3/x link1/x pipe/x
      touch $'a\nnew' $'odd\xff/\x82' $'a\x01\x01' ./-f`);
    await restoreAll();
    assert.match(await inPlace('cat /tmp/out/*'), /^mine\s*$/);
  });

  it('restores only the included paths, and deletes those that the snapshot lacks', async () => {
    const lacking = { ...whole, include: [textToRaw('db-wal')] };
    assert.equal(await lookAt(shell, lacking, NEVER), 'empty');
    await inPlace(String.raw`rm -r a; ln -s /tmp/out a
      echo newer | tee db db-wal file1 $'a\n' $'odd\xff/\x81' '$HOME [*]\ '`);
    assert.equal(await lookAt(shell, lacking, NEVER), 'hasData');
    const include = ['db', 'db-wal', 'a/b/c', 'a\n', 'odd\xff/\x81', '$HOME [*]\\ '].map(
      latin1ToRaw,
    );
    await reader.assertReadable(
      () => assert.fail(),
      { ...whole, include },
      site.fixture.context({}),
    );
    await unpack({ include });
    const found = await inPlace(
      'find . -type f -size -2 -exec grep -l newer {} +; cat a/b/c; ls /tmp/out',
    );
    assert.deepEqual(found.trim().split('\n'), ['./file1', 'saved', 'x']);
  });

  it('keeps excluded paths, and changes nothing if one is in the way', async () => {
    await inPlace('rm file2; mkdir new file2; echo newer | tee file1 new/kept new/gone file2/kept');
    const more = {
      exclude: [textToRaw('file1')],
      isLeftAlone: (name: string) => name.endsWith('/kept'),
    };
    assert.match((await survey(more)).obstacle ?? '', /"file2" has another type/);
    await assert.rejects(unpack(more), /"file2" has another type/);
    await assert.rejects(unpack({ snapshot: '0'.repeat(64) }), { code: 'restic.failed' });
    await inPlace('test -f new/gone; rm file2/kept');
    await unpack({ ...more, keepsTop: true });
    assert.match(await inPlace('cat file1 file2; ls new'), /^newer\nsaved\nkept\s*$/);
  });
});
