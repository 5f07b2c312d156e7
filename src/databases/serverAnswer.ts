/* The questions that a backup, a restore and a rehearsal ask a server. */
import type { ServerAnswer, ServerTables } from '../core/ports';
import { defined } from '../core/util/defined';
import { counted } from '../text/figures';
import { withoutComments } from '../text/script';
import type { ScriptOutput } from './scripts';
import mongoQuestions from './engines/mongo/ask.script.js';
import mongo from './engines/mongo/ask.sh';
import mysql from './engines/mysql/ask.sh';
import postgres from './engines/postgres/ask.sh';
import postgresQuestions from './engines/postgres/ask.sql';
import redis from './engines/redis/ask.sh';

/**
 * By the ID of a type. A script says `role`, and may say `replicas`, `subscribers`, `position`, `resyncs`, `archives`,
 * `acceptsClients` and `rows`. Unless all is well, it says the state of a `ServerAnswer` with its text.
 */
export const ASK_SCRIPTS: Record<string, { functions: string; questions?: string }> = {
  postgres: { functions: postgres, questions: withoutComments(postgresQuestions, '--') },
  mongodb: { functions: mongo, questions: withoutComments(mongoQuestions, '//') },
  mysql: { functions: mysql },
  mariadb: { functions: mysql },
  redis: { functions: redis },
  valkey: { functions: redis },
};

export const NO_ANSWER: ServerAnswer = { state: 'unknown', text: 'It did not answer.' };

export function parseAnswer(said: ScriptOutput): ServerAnswer {
  if (said.keys().includes('starting')) return { state: 'starting', text: 'It is still starting.' };
  const role = said.first('role');
  const replicas = sumOf(said.all('replicas'));
  const flagAt = (key: string) => (said.keys().includes(key) ? said.first(key) === 't' : undefined);
  const archives = flagAt('archives');
  const subscribers = sumOf(said.all('subscribers'));
  const facts = {
    role,
    replicas,
    ...defined({
      subscribers,
      position: positionOf(said),
      acceptsClients: flagAt('acceptsClients'),
    }),
    archives,
    estimatedRows: sumOf(said.all('rows')),
  };
  for (const state of ['no', 'detached', 'unknown'] as const) {
    const reason = said.first(state);
    if (reason !== undefined) return { state, text: reason, ...facts };
  }
  if (role === undefined) return NO_ANSWER;
  const followers = replicas ? `, with ${counted(replicas, 'replica')}` : '';
  return { state: 'yes', text: `It answers as a ${role}${followers}.`, ...facts };
}

/** MariaDB says `DOMAIN-SERVER-NUMBER` for each source of transactions, and MySQL `UUID:FIRST-LAST`. */
function positionOf(said: ScriptOutput): ServerAnswer['position'] {
  if (!said.keys().includes('position')) return undefined;
  const sources = said
    .all('position')
    .join()
    .matchAll(/([\w-]{36}(?=:)|\d+)[^,]*\D(\d+)/g);
  return Object.fromEntries([...sources].map(([, source = '', last]) => [source, Number(last)]));
}

/** Returns 0 if one of them is no number. */
function sumOf(figures: readonly string[]): number | undefined {
  if (figures.length === 0) return undefined;
  return figures.reduce((sum, figure) => sum + Number(figure), 0) || 0;
}

export function replicationOf(said: ScriptOutput): ServerTables['replication'] {
  const { state, role, replicas, subscribers, position, archives } = parseAnswer(said);
  if (role === 'replica') return { follows: state === 'yes' };
  if (!replicas && !subscribers && !archives) return undefined;
  const resyncs = said.keys().includes('resyncs');
  return {
    replicas,
    archives,
    ...defined({ position }),
    ...(subscribers && { subscribers }),
    ...(resyncs && { resyncs }),
  };
}
