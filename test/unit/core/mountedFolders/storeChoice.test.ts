import assert from 'node:assert/strict';
import { parse } from 'jsonc-parser';
import { toErrorInfo } from '../../../../src/core/errors';
import { withFolderChoice } from '../../../../src/core/mountedFolders/storeChoice';
import type { FolderChoice } from '../../../../src/core/ports';
import { swarmCapabilities } from '../../../../src/systems/docker/swarmCapabilities';

const folders = swarmCapabilities.folders ?? assert.fail();
const NEW = '{ "clusters": { "prod": { "system": "swarm" } } }';
const DECIDED = `{
  "clusters": {
    "prod": {
      "system": "swarm", // At home.
      "folders": {
        "include": [
          "/mnt/photos", // The family's.
          "/mnt/music"
        ],
        "exclude": [
          "/mnt/films/",
          "cache/" // Made again.
        ]
      }
    }
  }
}`;

const entryOf = (text: string) =>
  (parse(text) as { clusters: { prod: Record<string, unknown> } }).clusters.prod;

function choose(text: string, choice: Partial<FolderChoice>): string {
  const cluster = { name: 'prod', connection: entryOf(text), backupFolder: '/backups' };
  return withFolderChoice(text, cluster, folders, { include: [], exclude: [], ...choice });
}

describe('A choice of folders', () => {
  it('is added to an entry once, with normalized paths', () => {
    const choice = { include: ['/mnt//a/', '/mnt/a'], exclude: ['*.log'] };
    const text = choose(NEW, choice);
    assert.deepEqual(entryOf(text)['folders'], { include: ['/mnt/a'], exclude: ['*.log'] });
    assert.equal(choose(text, choice), text);
  });

  it('gives volumes the new patterns for names, and their own paths', () => {
    const ofMachine = ['/data', 'srv/data', '!/data/keep', 'C:\\films'];
    const ofVolumes = ['volume/w1/data/tmp/', 'volume/w1/spool'];
    const entry = entryOf(
      choose(DECIDED, { exclude: ['*.log', '!a.log', ...ofMachine, ...ofVolumes] }),
    );
    assert.deepEqual(entry['excludeInVolumes'], { '*': ['*.log', '!a.log'], 'w1/data': ['/tmp/'] });
    assert.deepEqual(entry['excludeVolumes'], ['w1/spool']);
    assert.doesNotMatch(JSON.stringify(entry['folders']), /volume/);
  });

  it('replaces the opposite decisions, and keeps the comments', () => {
    const text = choose(DECIDED, { include: ['/mnt/films'], exclude: ['/mnt/music'] });
    assert.deepEqual(entryOf(text)['folders'], {
      include: ['/mnt/photos', '/mnt/films'],
      exclude: ['cache/', '/mnt/music'],
    });
    assert.match(text, /At home[^]*photos", \/\/ The family's[^]*"cache\/", \/\/ Made again/);
  });

  it('can be reversed for a path with the characters of patterns', () => {
    const path = '/mnt/[old] *';
    const excluded = choose(NEW, { exclude: [folders.patternFor(path)] });
    const decisionOn = folders.decisions(entryOf(excluded));
    assert.equal(decisionOn({ path }), 'excluded');
    assert.equal(decisionOn({ path: '/mnt/o x' }), undefined);
    assert.deepEqual(entryOf(choose(excluded, { include: [path] }))['folders'], {
      include: [path],
      exclude: [],
    });
  });

  const refused: [Partial<FolderChoice>, RegExp][] = [
    [{ include: ['media'] }, /not an absolute path/],
    [{ include: ['/'] }, /the whole machine/],
    [{ include: ['/mnt/../var/run/docker.sock'] }, /never backed up.*operating system/],
    [{ exclude: ['/proc'] }, /never backed up/],
    [{ include: ['/backups/prod'] }, /the backup folder/],
    [{ include: ['/srv/cache/fonts'] }, /the pattern "cache\/" excludes it/],
    [{ include: ['/mnt/a'], exclude: ['/mnt/a'] }, /the pattern "\/mnt\/a" excludes it/],
    [{ exclude: ['volume/data'] }, /does not name a node and a volume/],
    [{ exclude: [' '] }, /matches nothing/],
    [{ exclude: ['#recycle'] }, /matches nothing/],
  ];
  for (const [choice, reason] of refused) {
    it(`is refused with a reason: ${JSON.stringify(choice)}`, () => {
      assert.throws(
        () => choose(DECIDED, choice),
        (error) => {
          assert.match(toErrorInfo(error).message, reason);
          return toErrorInfo(error).code === 'config.badFolder';
        },
      );
    });
  }
});
