import assert from 'node:assert/strict';
import type { Definition } from '../../../../../../src/systems/docker/archive/layout';
import { neededToRun } from '../../../../../../src/systems/docker/inventory/containerScope';
import type { DecidedPath } from '../../../../../../src/systems/docker/data/folders/backup/decideFolders';
import {
  mountedPathsOf,
  type MountedPath,
} from '../../../../../../src/systems/docker/data/folders/backup/findMounts';
import {
  exclusionNotes,
  linkNote,
} from '../../../../../../src/systems/docker/data/folders/backup/folderNotes';
import {
  formerNote,
  formerPathsOf,
} from '../../../../../../src/systems/docker/data/folders/backup/formerFolders';
import { storedPathsOf } from '../../../../../../src/systems/docker/data/folders/backup/nesting';

function container(stack: string, folder: string, ...sources: string[]): Definition {
  const Labels = {
    'com.docker.compose.project': stack,
    'com.docker.compose.project.working_dir': folder,
    'com.docker.compose.project.config_files': `${folder}/compose.yaml`,
  };
  const Mounts = sources.map((Source) => ({ Type: 'bind', Source, Destination: '/data' }));
  const value = { Config: { Labels }, Mounts };
  return {
    id: `container/node1/${stack}`,
    kind: 'container',
    name: stack,
    node: 'node1',
    stack,
    value,
  };
}

function included(one: MountedPath): DecidedPath {
  return { ...one, state: 'included', isFile: false, realPath: one.path };
}

const manager = container('manager', '/opt/manager', '/stacks');
const shop = container('shop', '/stacks/shop', '/stacks/shop/data', '/stacks/shop/data/inner');

describe('Mounted folders: which get a content of their own', () => {
  const stored = (containers: Definition[], former: MountedPath[] = []) =>
    storedPathsOf([...mountedPathsOf(containers), ...former].map(included)).map(({ path }) => path);

  it('separates a project’s folder from another project’s mount above it', () => {
    assert.deepEqual(stored([manager, shop]), ['/stacks', '/stacks/shop/data']);
    const site = container('site', '/site', '/site', '/site/up');
    const blog = container('blog', '/site/blog', '/site/blog/data');
    assert.deepEqual(stored([site, blog]), ['/site', '/site/blog/data']);
  });

  it('keeps a project’s folder whole if another project borrows a part', () => {
    const viewer = container('viewer', '/opt/viewer', '/stacks/shop/data/photos');
    assert.deepEqual(stored([shop, viewer]), ['/stacks/shop/data']);
  });

  it('gives a container the innermost folder, and no files of other projects', () => {
    const saved = (kind: Definition['kind'], name: string, stack: string): Definition => {
      return { id: `${kind}/node1/${name}`, kind, name, node: 'node1', stack, value: {} };
    };
    const all = [
      saved('folder', 'stacks', 'manager'),
      saved('folder', 'stacks/shop/data', 'shop'),
      saved('secret', 'stacks/shop/data/app.env', 'shop'),
    ];
    assert.deepEqual(neededToRun(manager, all), all.slice(0, 1));
    assert.deepEqual(neededToRun(shop, all), all.slice(1));
  });

  it('keeps an included folder that nothing mounts, and says what the backup lacks', () => {
    const known = [
      { node: 'node1', path: '/stacks' },
      { node: 'node1', path: '/films', undecided: 'outside' },
      { node: 'node1', path: '/stacks/old', project: 'old', secrets: ['/stacks/old/.env'] },
    ];
    const former = formerPathsOf(known, mountedPathsOf([manager]));
    assert.deepEqual(stored([manager], former), ['/stacks', '/stacks/old']);
    assert.match(
      former.map((one) => formerNote(one, 'node1')).join('\n'),
      /^Nothing mounts \/stacks\/old .* project old .* earlier backups\. Left out as secrets: \/stacks\/old\/\.env\.$/,
    );
  });
});

describe('Mounted folders: notes', () => {
  it('names each project that an exclusion takes Compose files or own folders from', () => {
    const decided = mountedPathsOf([manager, shop]).map((one) => ({
      ...one,
      state: 'excluded' as const,
    }));
    const notes = exclusionNotes([manager, shop], decided, ['/stacks']);
    assert.equal(notes.length, 1);
    assert.match(
      notes.join(),
      /project shop lack \/stacks\/shop\/compose\.yaml, \/stacks\/shop\/data/,
    );
    assert.deepEqual(exclusionNotes([manager, shop], [], ['*.log']), []);
  });

  it('names the link in a path, and the answer that restores to its target', async () => {
    const noteFor = async (link: string, target: string) => {
      const realPath = (path: string) => Promise.resolve(path.replace(link, target));
      const path = '/srv/git/data';
      return (
        (await linkNote({ path, realPath: await realPath(path) }, 'node1', { realPath })) ?? ''
      );
    };
    assert.match(
      await noteFor('/srv/git/data', '/disk/data'),
      /--answer '?folder:\/srv\/git\/data=\/disk\/data\b/,
    );
    assert.match(
      await noteFor('/srv/git', '/disk/git'),
      /^\/srv\/git on node1 is a link to \/disk\/git\. /,
    );
    assert.equal(await noteFor('/other', '/disk'), '');
  });
});
