import { shownToBytes } from '../../../core/util/fileName';
import { shellWord } from '../../../text/escape';
import { shellScript, withoutComments } from '../../../text/script';
import { LAST_LINE } from '../../../databases/engines/mysql/mysqlScanner';
import { DATABASE_LINE } from '../../../databases/engines/postgres/postgres';
import type { Database, Mount } from './places';
import accessPostgres from './scripts/accessPostgres.sql';
import emptyMysql from './scripts/emptyMysql.sql';
import floats from './scripts/floats.sql';
import inodes from './scripts/inodes.sh';
import inspectPostgres from './scripts/inspectPostgres.sql';
import mongo from './scripts/mongo.sh';
import mount from './scripts/mount.sh';
import mysql from './scripts/mysql.sh';
import postgres from './scripts/postgres.sh';

/** The script contains the password, so it is only for `ContainerShell`. */
export function databaseScript(
  database: Omit<Database, 'id'>,
  call: 'list' | 'inspect' | 'dump' | 'load' | 'drop',
  args: readonly string[] = [],
): string {
  return `${databaseFunctions(database)}\n${[call, ...args].map(shellWord).join(' ')}`;
}

function databaseFunctions({ type, name, login, isAdmin }: Omit<Database, 'id'>): string {
  const { host, port, username: user, password = '' } = login;
  const common = { host, port, user, password, database: name };
  if (type === 'mongodb')
    return shellScript([mongo], { ...common, config: JSON.stringify({ password }) });
  const sql = { ...common, is_admin: isAdmin ? 'yes' : '', last_line: LAST_LINE };
  if (type === 'postgres')
    return shellScript([postgres], {
      ...sql,
      database_line: DATABASE_LINE,
      access_sql: withoutComments(accessPostgres, '--'),
      inspect_sql: withoutComments(inspectPostgres, '--'),
    });
  return shellScript([mysql], {
    ...sql,
    type,
    empty_sql: withoutComments(emptyMysql, '--'),
    floats_sql: withoutComments(floats, '--'),
  });
}

export function inodesScript(folders: readonly string[]): string {
  return shellScript([inodes], { folders: folders.join('\n') });
}

/** Prints nothing if the mount has no files. */
export function firstFileScript(place: Mount): string {
  return `${mountScript(place, 'existing')}\nfind . -path ./lost+found -prune -o ! -type d -print -quit || echo unreadable`;
}

/** @param paths in the mount, as `ls` prints them */
export function mountScript(
  { name, inner, keptFolders }: Mount,
  call: 'dump' | 'load' | 'existing',
  paths: readonly string[] = [],
): string {
  const encoded = paths.map(
    (path) => `'${[...shownToBytes(path)].map((byte) => `\\0${byte.toString(8)}`).join('')}'`,
  );
  return shellScript([mount, [call, ...encoded].join(' ')], {
    folder: name,
    kept_folders: keptFolders.join('\n'),
    inner: ['lost+found', ...inner].join('\n'),
  });
}
