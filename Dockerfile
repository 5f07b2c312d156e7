# The agent's image, built from the source: see docs/kubernetes-in-cluster.md.
FROM docker.io/library/node:26-bookworm AS build
WORKDIR /source
COPY . .
RUN npm ci --ignore-scripts && node scripts/build.mjs --production

# From here on, it is what "agent unit dockerfile" prints for an installed program.
FROM docker.io/library/node:26-bookworm-slim
COPY --from=build /source/dist /opt/cluster-backup/dist
COPY --from=docker.io/restic/restic:0.18.1 /usr/bin/restic /usr/bin/
COPY --from=docker.io/restic/restic:0.18.1 /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/restic.crt
RUN ln -s /opt/cluster-backup/dist/cli.js /usr/local/bin/cluster-backup
RUN for folder in /var/lib/cluster-backup; do \
      mkdir -p "$folder" && chown 1000:1000 "$folder" && chmod 700 "$folder" || exit 1; \
    done
USER 1000:1000
ENV CLUSTER_BACKUP_HOME=/var/lib/cluster-backup HOME=/var/lib/cluster-backup
EXPOSE 9745
ENTRYPOINT ["node", "/opt/cluster-backup/dist/cli.js"]
CMD ["agent"]
