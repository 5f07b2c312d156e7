import assert from 'node:assert/strict';
import { shellWord } from '../../../../src/text/escape';
import { ask, overwrite, type ServerUnderTest } from './serverTrials';

const MOVE = 'multi\nrpush moves a\nincr total\nexec';
const ALL_TYPES = `hset hash a 1
sadd numbers 1 2 3
sadd words a b
zadd ranks 1.5 a
xadd stream 1-1 a b
xgroup create stream group 0
xreadgroup group group reader streams stream >
set later soon ex 100000
hset session a 1
hexpire session 100000 fields 1 a
eval "for n = 1, 600 do for _, c in ipairs({'hset', 'zadd'}) do redis.call(c, c, n, 'x' .. n) end redis.call('sadd', 'many', 'x' .. n) end" 0
function load "#!lua name=own\\nredis.register_function('seven', function() return 7 end)"
select 9
set bytes "\\x00\\xff\\n"`;

/** A server with the append-only log, whose password is only in its command. */
export function redisServer(type: 'redis' | 'valkey'): ServerUnderTest {
  const cli = `REDISCLI_AUTH='a s3cret' ${type}-cli`;
  const server: ServerUnderTest = {
    type,
    image: type === 'redis' ? 'redis:8' : 'valkey/valkey:9',
    service: `command: [--appendonly, 'yes', --requirepass, a s3cret]`,
    folder: '/data',
    client: (database, text) => `printf '%s\\n' ${shellWord(text)} | ${cli} -n ${database}`,
    names: ['0', '5'],
    ready: `${cli} ping | grep PONG`,
    setUp: async (at) => assert.doesNotMatch(await ask(at, server, ALL_TYPES), /ERR/),
    writer: `while echo '${MOVE}'; do sleep 0.02; done | ${cli}`,
    moves: 'llen moves',
    async assertComplete(at) {
      const checks = 'llen moves\nget total\nfcall seven 0\nxlen stream\nselect 9\nstrlen bytes';
      assert.match(await ask(at, server, checks), /^(\d+)\n\1\n7\n1\nOK\n3$/);
    },
    addTable: 'set added 1',
    hasTable: 'exists added',
    damage: overwrite('$folder/appendonlydir/*.rdb'),
  };
  return server;
}
