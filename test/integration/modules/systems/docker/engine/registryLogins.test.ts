import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type {
  DockerEngine,
  EngineRequest,
} from '../../../../../../src/systems/docker/engine/engine';
import { EngineStatusError } from '../../../../../../src/systems/docker/engine/errors';
import { askRegistry } from '../../../../../../src/systems/docker/engine/registry';
import { RegistryLogins } from '../../../../../../src/systems/docker/engine/registryLogins';
import { temporaryFolder } from '../../../../../programs/folders';

const DEFAULT_SERVER = 'https://index.hub.test/v1/';
const { signal } = new AbortController();

describe("The user's logins at registries", () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  beforeEach(async () => (folder = await temporaryFolder('logins')));
  afterEach(() => folder.remove());

  async function loginsOf(config: object, env: Record<string, string> = {}) {
    await writeFile(join(folder.path, 'config.json'), JSON.stringify(config));
    const engine = { json: () => Promise.resolve({ IndexServerAddress: DEFAULT_SERVER }) };
    const PATH = `${folder.path}:${process.env['PATH']}`;
    return new RegistryLogins(engine as unknown as DockerEngine, {
      DOCKER_CONFIG: folder.path,
      PATH,
      ...env,
    });
  }

  async function sentFor(logins: RegistryLogins, image: string): Promise<unknown> {
    const header = (await logins.of(image, signal)).headers?.['x-registry-auth'];
    return header && JSON.parse(Buffer.from(header, 'base64url').toString());
  }

  const writeHelper = (name: string, script: string) =>
    writeFile(join(folder.path, `docker-credential-${name}`), `#!/bin/sh\n${script}\n`, {
      mode: 0o755,
    });

  it('sends each login only to its own registry', async () => {
    const logins = await loginsOf({
      auths: {
        [DEFAULT_SERVER]: { auth: btoa('me:a:b') },
        'https://old.test/v1/': { auth: btoa('old:word') },
        'token.test': { auth: btoa('id:'), identitytoken: 'refresh' },
        'empty.test': {},
      },
    });
    for (const image of ['db:1', 'me/db', 'hub.test/me/db', 'index.hub.test/me/db']) {
      const expected = { username: 'me', password: 'a:b', serveraddress: DEFAULT_SERVER };
      assert.deepEqual(await sentFor(logins, image), expected);
    }
    assert.partialDeepStrictEqual(await sentFor(logins, 'old.test/db'), { username: 'old' });
    assert.partialDeepStrictEqual(await sentFor(logins, 'token.test/db'), {
      identitytoken: 'refresh',
    });
    for (const image of [
      'empty.test/db',
      'old.test:5000/db',
      'other.test/old.test/db',
      'localhost/db',
    ])
      assert.equal(await sentFor(logins, image), undefined, image);
  });

  it("prefers DOCKER_AUTH_CONFIG, then a registry's helper, then the store, and asks once", async () => {
    await writeHelper('own', `echo '{"Username":"<token>","Secret":"refresh"}'`);
    await writeHelper(
      'store',
      `cat >>"$DOCKER_CONFIG/asked"; echo '{"Username":"me","Secret":"word"}'`,
    );
    const logins = await loginsOf(
      { credsStore: 'store', credHelpers: { 'own.test': 'own' } },
      { DOCKER_AUTH_CONFIG: JSON.stringify({ auths: { 'ci.test': { auth: btoa('ci:job') } } }) },
    );
    assert.partialDeepStrictEqual(await sentFor(logins, 'ci.test/db'), { username: 'ci' });
    assert.deepEqual(await sentFor(logins, 'own.test/db'), {
      identitytoken: 'refresh',
      serveraddress: 'own.test',
    });
    for (const image of ['me/db', 'me/web'])
      assert.partialDeepStrictEqual(await sentFor(logins, image), { password: 'word' });
    assert.equal(await readFile(join(folder.path, 'asked'), 'utf8'), DEFAULT_SERVER);
  });

  it('reports a helper that fails, without its output', async () => {
    await writeHelper('empty', 'echo credentials not found in native keychain; exit 1');
    await writeHelper('broken', 'echo secret; echo secret >&2');
    await writeHelper('endless', 'exec yes secret');
    const problems = {
      empty: undefined,
      broken: 'has failed',
      endless: 'printed more than 1 MiB',
      absent: 'could not be started (ENOENT)',
    };
    for (const [name, problem] of Object.entries(problems)) {
      const login = await (await loginsOf({ credsStore: name })).of('db', signal);
      assert.deepEqual(
        login,
        problem ? { problem: `The credential helper docker-credential-${name} ${problem}.` } : {},
      );
    }
  });

  it('finds a public image although the login has expired', async () => {
    const logins = await loginsOf({ auths: { [DEFAULT_SERVER]: { auth: btoa('me:expired') } } });
    const refusal = 'unauthorized: incorrect username or password';
    const engine = {
      loginFor: logins.of.bind(logins),
      json: (path: string, { headers = {} }: EngineRequest) =>
        'x-registry-auth' in headers || !path.includes('public')
          ? Promise.reject(new EngineStatusError(401, refusal, refusal))
          : Promise.resolve({ Descriptor: { digest: 'sha256:1' } }),
    } as unknown as DockerEngine;
    assert.deepEqual(await askRegistry(engine, 'me/public', signal), { digest: 'sha256:1' });
    assert.match(
      (await askRegistry(engine, 'me/private', signal)).loginAdvice ?? '',
      /`docker login`/,
    );
    assert.deepEqual(await askRegistry(engine, 'local:1', signal), {
      problem: refusal,
      isAbsent: true,
    });
  });
});
