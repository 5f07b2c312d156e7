import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readAwsSettings } from '../../../../src/backupFolder/copies/s3/awsSettings';
import type { Cli } from '../../../../src/cli/cli';
import { withKeys } from '../../../../src/cli/options/keys';
import { encodeText } from '../../../../src/core/util/textEncoding';
import {
  readEnvironmentSecret,
  readPreviousSecrets,
} from '../../../../src/runtime/secrets/environmentSecret';
import { readConfigFile } from '../../../../src/runtime/setup/configFiles';
import { readServers } from '../../../../src/servers/serverList';
import { sshHosts } from '../../../../src/servers/sshHosts';
import { withEnvFiles } from '../../../../src/systems/docker/compose/files/variables';
import {
  readBundleHost,
  readCurrentContext,
} from '../../../../src/systems/docker/engine/dockerFiles';
import { loadKubeconfig } from '../../../../src/systems/kubernetes/connection/kubeconfig';
import { temporaryFolder } from '../../../programs/folders';

type Reader = (file: string, folder: string) => Promise<unknown>;

/** Each reader returns "prod". */
const FILES: [name: string, text: string, read: Reader][] = [
  [
    'cluster-backup.jsonc',
    '// Ours\n{"clusters": {\n"prod": {"system": "consul", "address": "http://127.0.0.1:1"},\n}}\n',
    async (file, folder) => (await readConfigFile(file, folder))?.clusters[0]?.name,
  ],
  [
    'servers.json',
    '// Ours\n[\n{"name": "prod", "address": "ssh://prod"},\n]\n',
    async (configFile, state) => (await readServers({ configFile, state }))[0]?.name,
  ],
  ['token', 'prod\n', (file) => readEnvironmentSecret({ PW_FILE: file }, 'PW')],
  [
    'previous',
    'old\nprod\n',
    async (file) => (await readPreviousSecrets({ PW_FORMER_FILE: file }, 'PW'))[1],
  ],
  ['keys', 'Unseal Key 1: first\nUnseal Key\u00a02: prod\x1b[0m\n', readLastKey],
  ['.ssh/config', 'Host prod\n  User ops\n', async (_, HOME) => (await sshHosts({ HOME })).join()],
  [
    'kubeconfig',
    'kind: Config\ncurrent-context: prod\n',
    async (file) => (await loadKubeconfig(file, {})).currentContext,
  ],
  ['env.sh', 'export A=1\nexport DOCKER_HOST=prod\n', (_, folder) => readBundleHost(folder)],
  ['credentials', '[ops]\nAWS_ACCESS_KEY_ID=prod\naws_secret_access_key: x\n', readAccessKey],
];

async function readLastKey(keysFile: string) {
  const keys: string[] = [];
  const out = { maskSecret: (key: string) => keys.push(key) };
  await withKeys({ out, terminal: {}, context: new AbortController() } as unknown as Cli, {
    keysFile,
  });
  return keys.at(-1);
}

async function readAccessKey(file: string) {
  const { env } = process;
  process.env = {
    AWS_SHARED_CREDENTIALS_FILE: file,
    AWS_CONFIG_FILE: `${file}.missing`,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  try {
    const { client } = await readAwsSettings({ profile: 'ops', endpoint: 'http://127.0.0.1:1' });
    assert.ok(typeof client.credentials === 'function');
    return (await client.credentials()).accessKeyId;
  } finally {
    process.env = env;
  }
}

describe('a file that a user has saved', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  before(async () => {
    folder = await temporaryFolder('saved-files');
    await mkdir(join(folder.path, '.ssh'));
  });
  after(() => folder.remove());

  for (const [name, text, read] of FILES) {
    it(`is read in each encoding and with each line ending: ${name}`, async () => {
      const file = join(folder.path, name);
      for (const mark of [null, 'utf-8', 'utf-16le', 'utf-16be'] as const) {
        for (const ending of ['\n', '\r\n', '\r']) {
          await writeFile(file, encodeText({ text: text.replaceAll('\n', ending), mark }));
          assert.equal(await read(file, folder.path), 'prod', JSON.stringify([mark, ending]));
        }
      }
    });
  }

  it('is accepted only as Docker accepts it, if it is config.json', async () => {
    const contextOf = async (text: string) => {
      await writeFile(join(folder.path, 'config.json'), text);
      return readCurrentContext(folder.path);
    };
    assert.equal(await contextOf('\n'), undefined);
    assert.equal(await contextOf('{"currentContext": null}'), undefined);
    assert.equal(await contextOf('{"CurrentContext": "prod"}\r\n}'), 'prod');
    await assert.rejects(contextOf('{\n// Ours\n}'), /config\.json.*Line 2: .*no comments/);
    await assert.rejects(contextOf('\ufeff{}'), /byte-order mark/);
  });

  it('has the escapes of Compose, if it is .env', () => {
    const lines = [String.raw`A="a\"b\$c\\d\e"`, String.raw`B='it\'s \$x'`];
    assert.deepEqual([...withEnvFiles(new Map(), lines).values()], ['a"b$c\\d\\e', "it's \\$x"]);
  });
});
