import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { mongoEngine } from '../../../../src/databases/engines/mongo/live/mongoEngine';
import {
  connectionThrough,
  type ServerConnection,
} from '../../../../src/databases/serverConnection';
import type { Extract } from '../../../../src/databases/liveEngine';
import { FUNCTIONS, type Shell } from '../../../../src/databases/scripts';
import { shellScript } from '../../../../src/text/script';
import { execIn } from '../../../programs/docker/exec';
import type { DatabaseMachine } from './databaseMachine';
import { memoryExtract } from './memoryExtract';
import { DB } from './serverTrials';

export const PASSWORD = `p a'ss"$`;

export const STATE = `
const state = {};
for (const { name, type, options } of await db.listCollections().toArray()) {
  if (/^system\\.(views|buckets)/.test(name)) continue;
  const documents = await c(name).find({}, { promoteValues: false }).toArray();
  const indexes = type === 'view' ? [] : await c(name).indexes();
  state[name] = m.BSON.EJSON.serialize({ options, indexes, documents }, { relaxed: false });
}
return state;`;

/** Reaches the database `shop` of a running MongoDB. */
export function liveMongo(machineOf: () => DatabaseMachine) {
  /** The shell's driver starts several times as quickly as the shell. */
  async function run(statements: string, database = 'shop'): Promise<unknown> {
    const program = `const m = require('/opt/mongosh/node_modules/mongodb');
      const client = new m.MongoClient('mongodb://boss:s3cret@127.0.0.1/?directConnection=true');
      const db = client.db('${database}'), c = (name) => db.collection(name);
      (async () => { ${statements} })().then((result) => console.log(JSON.stringify(result ?? null))).finally(() => client.close());`;
    return JSON.parse(
      await execIn(machineOf().machine.engine, DB, '/opt/mongosh/node', '-e', program),
    );
  }

  const shell: Shell = ({ command, input }) => {
    const { cli, host } = machineOf().machine.engine;
    const child = spawn(cli, ['--host', host, 'exec', '-i', DB, ...command]);
    input.pipe(child.stdin.on('error', () => undefined));
    const ended = Promise.all([once(child, 'close'), text(child.stderr)]);
    const end = () => ended.then(([[code], errors]) => ({ code: Number(code), errors }));
    return Promise.resolve({ output: child.stdout, end });
  };

  /** Connects as the owner of one database. */
  function connect(prelude = ''): ServerConnection {
    const login = {
      site: 'network',
      host: '127.0.0.1',
      port: 27017,
      user: 'app',
      password: PASSWORD,
    };
    return connectionThrough(
      {
        type: { id: 'mongodb', title: 'MongoDB' },
        shell,
        commandOf: (script, variables) => [
          'sh',
          '-c',
          shellScript([FUNCTIONS, prelude, script], { ...variables, ...login }),
        ],
      },
      new AbortController().signal,
    );
  }

  function extract(tables?: string[]): Promise<Extract> {
    const selection = { database: 'shop', tables };
    return memoryExtract(selection, (store) => mongoEngine.extract(connect(), selection, store));
  }

  return { run, connect, extract };
}
