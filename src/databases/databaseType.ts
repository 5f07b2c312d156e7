import type { DumpContents, Table } from './record';

/** Reads a dump while it streams by, in constant memory. */
export interface DumpScanner {
  /** The chunk is valid only during the call. */
  push(chunk: Buffer): void;
  /** Returns undefined if the dump is not complete. */
  finish(): DumpContents | undefined;
  /** Equal for two complete dumps of the same data. Call it once, at the end. */
  digest?(): string;
  /** Of the rows of each table that `finish` returns. */
  checksums?: ReadonlyMap<Table, number | string | undefined>;
}

/** A database server. It knows neither Docker nor Kubernetes, and the vendor's programs do its work. */
export interface DatabaseType {
  /** Also the name of its dumps. */
  id: string;
  title: string;
  /** The usual names of its main process, as in `/proc/PID/comm`. They suffice if its files can't be seen. */
  processes: readonly string[];
  /** A process of any other name is a server if it serves this file, as `findByData.sh` describes. */
  dataFile?: string;
  /**
   * Defines functions for a POSIX shell, which may use those of `scripts/functions.sh`. A function fails with its exit code, and
   * says why on standard error.
   *
   * In the server's own container, with `$pid`, and with `$as` before a program that must run as the server's user:
   * - `login` finds a login that may read everything. It tries `try_logins`, and sets `$data` and what the next two need.
   * - `describe` uses `say` for `version`, `folder`, `folderVariable` and each `setting.NAME`, and calls `data_files`.
   *   It may say `caveat`, or `problem` with the reason why it can't be dumped, or `skip` if the server stores nothing.
   * - `dump` prints the dump.
   * - `peek`, with `dumpsOwnFiles`, prints what `tables` does. It writes nothing, and fails rather than read much.
   *
   * In a temporary container without a network, as the server's user. `$data` is the data folder, `$run` an empty
   * folder for sockets and logs, and `$setting_NAME` a setting:
   * - `data_files` says `file` for each of `Server.files` in `$data`.
   * - `create` starts an empty server in a folder that has only other files, and keeps those. Only `load` follows it.
   * - `start` starts a server on existing files, which may be those of a crash. No scheduled job may run in it.
   * - `load` reads the dump from standard input. With `$lenient`, it continues after errors. With `$is_final`, only
   *   `stop` follows, so it need not start a server.
   * - `tables` prints the database, the name and the exact number of rows of each table, separated by tabs.
   * - `check` runs the vendor's check of all data.
   * - `query` runs `$text` in `$database`, and prints the plain result. `client` becomes the interactive client.
   * - `copy` replaces the database `$target` with `$database` of the server in `$source_run`, which it may change.
   *   It says `problem` if a part did not come back.
   * - `dump_files`, with `canDumpFiles`, prints the dump of the stopped server in `$source_data`, and does not change its files.
   * - `stop` ends the server, with all data on the disk.
   */
  script: string;
  /**
   * Defines further functions for the server's own container, which follow `login`:
   * - `catalog` says `database`, `table` with the fields of a `Table`, and `warning`. It scans no table.
   * - `describe_backup`, if defined, says `logFolder` if the server has PostgreSQL's protocol, and `canCopy` if `copy_files`
   *   prints the stream of the vendor's backup program. It may say the `bytes` of all databases.
   * - `session` talks to us on its input and output. With `hasLock`, it says `locked`, and keeps writers waiting until a
   *   line arrives, the input ends, or `$seconds` have passed. In the first case, it then says `unlocked`.
   */
  backupScript?: string;
  hasLock?: true;
  /** Its vendor promises that the files can be copied under that lock. InnoDB goes on writing under its own. */
  hasExactLock?: true;
  /** Its dump is a copy of its own files, so it is exact, and the files need not be read. */
  dumpsOwnFiles?: true;
  /** A safety backup can dump its stopped files, so that the restore of one database can be reverted. */
  canDumpFiles?: true;
  /** Its databases are drained as a matter of course. */
  isVolatile?: true;
  /** Whether it confirms writes that are only in its memory. A pause does not save those. Its script has `save_folder`. */
  hasUnsavedData?(settings: Readonly<Record<string, string>>): boolean;
  /** Returns a sentence if a database of a stopped server can't have this name. */
  nameProblem?(name: string, settings: Readonly<Record<string, string>>): string | undefined;
  /** Returns a sentence for the plan if `copy` can't bring back all of a database. */
  copyCaveat?(settings: Readonly<Record<string, string>>): string | undefined;
  /** Finds logins and settings in the container's command. `login` gets them in `$hints`, separated by tabs, never as arguments. */
  hintsIn?(command: readonly string[]): string[];
  /** For a database without a server, instead of `processes`: looks for its files among those that processes have open. */
  findByFiles?: {
    /** Says `open` for each such file of the processes `$pids`, in these folders. It may use `functions.sh`. */
    script(folders: readonly string[]): string;
    /** Returns `pid`, and other variables for `login`, `describe` and `dump`. */
    locate(open: readonly string[][]): Record<string, string | number> | undefined;
  };
  scanner(): DumpScanner;
}
