import { realSchemaTrials } from './support/realSchemas';
import { useMysql } from './support/site';

describe('The databases of applications, in MariaDB', () => {
  // The keys of Zabbix need pages of the usual size.
  const service = 'environment: { MARIADB_ROOT_PASSWORD: s3cret, MARIADB_DATABASE: shop }';
  realSchemaTrials(useMysql('mariadb', { service }));
});
