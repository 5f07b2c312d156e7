export const databasePlanCodes = {
  lines: {
    afterRestore: 'A database needs your attention after the restore.',
    dumpInstead: 'A dump can be loaded instead of the files.',
    followers: 'Replicas or subscribers will stop following a database.',
    inexact: 'A dump or a table does not bring back all saved values.',
    lenient: 'Errors are ignored while a dump is loaded.',
    load: 'Databases are loaded from dumps before anything starts.',
    lostKeys: 'A key-value store that saves nothing has to stop, and would lose its keys.',
    moved: 'A database no longer uses the restored volume, folder or claim.',
    needsLog: 'The files of a database only work together with its log.',
    needsStop: "A running server can't load this, because of its login or an extension.",
    noServer: 'No running server was found for a table or a database.',
    noSingleRevert: "A safety backup can't bring back this database alone.",
    obstacle:
      "A table or a database can't be loaded, for example because foreign keys would break.",
    otherProjects: 'A database shares a network with other projects.',
    otherServer: 'Tables or databases go into another server.',
    relatedRows: 'Rows of other tables come back with the deleted rows.',
    running: 'Tables or databases go into a server that keeps running.',
    severalServers: 'Several running servers could get a table or a database.',
    single: 'A single database can be restored instead.',
    split: 'A database has files in several volumes, folders or claims.',
    stopped:
      "Single databases can't go into a running server, so they are loaded into a stopped one.",
    tablesInstead: 'The missing or changed tables can be restored instead of their whole server.',
    uncounted: 'Newer rows are lost, and their exact number is not known.',
    unlogged: 'The files of PostgreSQL lack the rows of its unlogged tables.',
    unnamedVolume: 'A dump would be loaded into a volume without a name.',
    wholeServer: 'All databases of the server go back.',
  },
  answers: {
    ignoreLoadErrors: '`yes` ignores errors while a dump is loaded.',
    into: 'The running server that gets the selected tables or databases.',
    intoDatabase: 'The database that gets the selected tables.',
    lockSeconds: 'How long the load of a table waits for a lock. Default: 10.',
    relatedRows: '`yes` also brings back the rows of other tables that were deleted with these.',
    'load:': 'The command that loads this dump.',
    'useDump:': '`yes` loads this dump instead of the files.',
  },
};

export const passwordPlanCodes = {
  lines: {
    afterRestore: 'A database gets its old password back.',
  },
};

declare module '../core/model/planCodes' {
  interface PlanTables {
    database: typeof databasePlanCodes;
    password: typeof passwordPlanCodes;
  }
}
