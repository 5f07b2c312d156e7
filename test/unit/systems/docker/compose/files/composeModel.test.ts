import assert from 'node:assert/strict';
import { pathMountsOf } from '../../../../../../src/systems/docker/objects/folders/mounts';
import { readComposeModel } from '../../../../../../src/systems/docker/compose/files/composeModel';
import { wantedFilesOf } from '../../../../../../src/systems/docker/compose/files/wantedFiles';
import { container } from '../../../../../support/swarm/containers';
import {
  type ComposeCall,
  composeCallOf,
} from '../../../../../../src/systems/docker/objects/containers/composeCall';

const CALL: ComposeCall = {
  project: 'shop',
  folder: '/srv/shop',
  composeFiles: ['/srv/shop/compose.yaml'],
  envFiles: [],
};

/** @param files by their paths, relative to the project's folder if they are in it */
function modelOf(files: Record<string, string>, call: Partial<ComposeCall> = {}) {
  return readComposeModel({ ...CALL, ...call }, (path) => {
    const text = files[path.replace('/srv/shop/', '')];
    if (text === undefined) return Promise.resolve({ state: 'missing' });
    const header = { Mode: 0o600, UID: 0, GID: 0 };
    return Promise.resolve({
      state: 'read',
      header,
      modified: new Date(),
      bytes: Buffer.from(text),
    });
  });
}

const listed = (files: readonly { kind: string; path: string }[]) =>
  files.map(({ kind, path }) => `${kind} ${path.replace('/srv/shop/', '')}`).sort();

describe('the files that a Compose project refers to', () => {
  it('finds the build folders on the machine', async () => {
    const { buildFolders, gaps } = await modelOf({
      'compose.yaml': `services:
  short: {build: backend}
  extended: {extends: short, build: {target: test}}
  long: {build: {context: ../proxy}}
  remote: {build: 'https://git.example/app.git'}
  pulled: {image: redis}`,
    });
    assert.deepEqual([buildFolders, gaps], [['/srv/shop/backend', '/srv/proxy'], []]);
    const bare = await modelOf({ 'compose.yaml': 'services: {a: {build: {target: test}}}' });
    assert.deepEqual(bare.buildFolders, ['/srv/shop']);
  });

  it('finds bind mounts in both forms, mounted configs and seccomp profiles', async () => {
    const { mounts, files, gaps } = await modelOf({
      'compose.yaml': `services:
  a:
    security_opt: ['seccomp=a.json', 'seccomp:unconfined', 'label:disable']
    configs: [site]
    volumes: ['\${DATA:-./data}:/a:z,ro', 'named:/b', /unnamed, '~/x:/c', '$UNSET:/d',
      {type: bind, source: long, target: /e}, {type: volume, source: named, target: /f}]
configs: {site: {file: site.conf}}`,
    });
    assert.deepEqual(
      mounts.map(({ source = 'unknown', readOnly }) => source + (readOnly ? ' ro' : '')),
      ['/srv/shop/data ro', 'unknown', 'unknown', '/srv/shop/long', '/srv/shop/site.conf ro'],
    );
    assert.deepEqual(listed(files), ['config a.json', 'config compose.yaml', 'secret .env']);
    assert.deepEqual(gaps, []);
  });

  it('finds env files in all their forms, with anchors, tags, a byte order mark and Windows line ends', async () => {
    const compose = `\uFEFFx-base: &base {env_file: merged.vars}
services:
  a: {<<: *base, label_file: a.labels}
  b:
    env_file: ['\${STAGE}.vars', {path: '\${OTHER:-../shared}/b.vars', required: false}]
  c: {env_file: !reset null}
  d: {env_file: !override [d.vars]}
  e:
secrets: {unused: {file: keys/unused}, shell: {file: '\${FROM_SHELL}'}, outside: {external: true}}
`.replaceAll('\n', '\r\n');
    const { files, gaps } = await modelOf({
      'compose.yaml': compose,
      '.env': '\uFEFFSTAGE=prod\r\n',
    });
    assert.deepEqual(gaps, []);
    assert.deepEqual(listed(files), [
      'config a.labels',
      'config compose.yaml',
      'secret .env',
      'secret /srv/shared/b.vars',
      'secret d.vars',
      'secret keys/unused',
      'secret merged.vars',
      'secret prod.vars',
    ]);
    assert.equal(files.find(({ path }) => path.endsWith('b.vars'))?.isNeeded, false);
  });

  it('resolves the paths of overrides, included and extended files as Compose does', async () => {
    const { files, gaps, uses } = await modelOf(
      {
        'compose.yaml': `
include: [db/compose.yaml, {path: [mail/a.yaml, mail/b.yaml], project_directory: post, env_file: post.vars}]
services: {web: {extends: {file: lib/base.yaml, service: app}}}
secrets: {token: {environment: TOKEN}}`,
        '/etc/shop/prod.yaml': 'services: {web: {env_file: "${NAME}.vars"}}',
        '/etc/shop/vars': 'NAME=main',
        'db/compose.yaml': 'services: {db: {env_file: ["${NAME}.vars", "${OWN}.vars"]}}',
        'db/.env': 'NAME=ignored\nOWN=own',
        'mail/a.yaml': 'include: [../compose.yaml]',
        'mail/b.yaml': 'services: {mail: {env_file: mail.vars}}',
        'lib/base.yaml': `
services:
  app: {extends: root, secrets: [token]}
  root: {extends: app, env_file: root.vars}
  unused: {env_file: unused.vars}`,
      },
      { composeFiles: ['compose.yaml', '/etc/shop/prod.yaml'], envFiles: ['/etc/shop/vars'] },
    );
    assert.deepEqual(gaps, []);
    assert.deepEqual(listed(files), [
      'config /etc/shop/prod.yaml',
      'config compose.yaml',
      'config db/compose.yaml',
      'config lib/base.yaml',
      'config mail/a.yaml',
      'config mail/b.yaml',
      'secret .env',
      'secret /etc/shop/vars',
      'secret db/.env',
      'secret db/main.vars',
      'secret db/own.vars',
      'secret lib/root.vars',
      'secret main.vars',
      'secret post.vars',
      'secret post/.env',
      'secret post/mail.vars',
    ]);
    assert.deepEqual(uses.get('web'), [
      { kind: 'secret', target: '/run/secrets/token', isInline: true },
    ]);
  });

  it('says what it can’t follow, and quotes no file', async () => {
    const gapsOf = async (compose: string) => (await modelOf({ 'compose.yaml': compose })).gaps;
    const invalid = ['/srv/shop/compose.yaml is not a valid Compose file.'];
    assert.deepEqual(await gapsOf('password: [hush'), invalid);
    assert.deepEqual(await gapsOf('['.repeat(20_000)), invalid);
    for (const use of ['[ALIASES]', '{<<: [ALIASES]}']) {
      const level = (n: number) => use.replace('ALIASES', `*a${n}, `.repeat(9));
      const levels = Array.from({ length: 30 }, (_, n) => `a${n + 1}: &a${n + 1} ${level(n)}`);
      assert.deepEqual(await gapsOf(['a0: &a0 {x: y}', ...levels].join('\n')), invalid, use);
    }
    assert.deepEqual(await gapsOf('include: [gone.yaml, "https://u:hush@git.example/a.git"]'), [
      '/srv/shop/gone.yaml does not exist on the engine’s machine.',
      'It is not known where https://git.example/a.git is.',
    ]);
    assert.deepEqual(await gapsOf('services: {a: {env_file: "${HOME}/a"}}'), [
      '${HOME}/a has a variable that .env does not set.',
    ]);
    assert.match((await modelOf({}, { composeFiles: ['-'] })).gaps.join(), /standard input/);
    assert.deepEqual((await modelOf({}, { folder: 'C:\\shop' })).files, []);
  });

  it('reads a label whose paths contain commas', () => {
    const call = composeCallOf({
      'com.docker.compose.project': 'shop',
      'com.docker.compose.project.working_dir': '/a,b',
      'com.docker.compose.project.config_files': '/a,b/compose.yaml,-,/c.yaml',
    });
    assert.deepEqual(call?.composeFiles, ['/a,b/compose.yaml', '-', '/c.yaml']);
  });
});

describe('the mounted files of a Compose project', () => {
  const bind = (Source: string, Destination: string, RW = false) => ({
    Type: 'bind',
    Source,
    Destination,
    RW,
  });
  const web = container('web', {
    labels: { 'com.docker.compose.project': 'shop', 'com.docker.compose.service': 'web' },
    mounts: [
      bind('/srv/shop/private/site.conf', '/etc/secrets/site.conf'),
      bind('/srv/shop/state.json', '/state.json', true),
      bind('/srv/shop/server.key', '/a', true),
      bind('/opt/a', '/run/secrets/a'),
      bind('/home/ann/id_ed25519', '/root/.ssh/id'),
      bind('/opt/other.conf', '/other.conf'),
      bind('/etc/passwd', '/etc/passwd'),
    ],
  });
  const mountedWith = async (files: Record<string, string>) => {
    const deployment = { call: CALL, model: await modelOf(files), containers: [web] };
    return listed(wantedFilesOf([deployment], pathMountsOf(web)).filter((one) => one.isMounted));
  };

  it('finds secrets by their declaration, target or own name, and never by a folder’s name', async () => {
    const compose = `
services: {web: {secrets: [{source: deploy, target: /root/.ssh/id}]}}
secrets: {deploy: {file: ~/id_ed25519}}`;
    assert.deepEqual(await mountedWith({ 'compose.yaml': compose }), [
      'config private/site.conf',
      'secret /home/ann/id_ed25519',
      'secret /opt/a',
      'secret server.key',
    ]);
  });

  it('counts read-only files as secrets if the Compose file is missing', async () => {
    assert.ok((await mountedWith({})).includes('secret private/site.conf'));
  });
});
