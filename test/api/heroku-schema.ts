/** The request fields in version 3 of Heroku's Platform API schema, for the endpoints that Kith has. */
const TABLE = `
PATCH /account                                 allow_tracking beta name
POST  /account/app-transfers                   app recipient silent
POST  /actions/addon-attachments/resolve       addon_attachment addon_service app
POST  /actions/addons/resolve                  addon addon_service app
POST  /addon-attachments                       addon app confirm name namespace
PATCH /addons/:addon/config                    config.name config.value
POST  /app-setups                              app.locked app.name app.organization app.personal app.region app.space app.stack overrides.buildpacks.url overrides.env source_blob.checksum source_blob.url source_blob.version
POST  /apps                                    feature_flags name region stack
PATCH /apps/:app                               build_stack maintenance name
POST  /apps/:app/addons                        attachment.name config confirm name plan
PATCH /apps/:app/addons/:addon                 name plan
PUT   /apps/:app/buildpack-installations       updates.buildpack
POST  /apps/:app/builds                        buildpacks.name buildpacks.url source_blob.checksum source_blob.url source_blob.version source_blob.version_description
POST  /apps/:app/collaborators                 silent user
POST  /apps/:app/domains                       hostname sni_endpoint
PATCH /apps/:app/domains/:domain               sni_endpoint
POST  /apps/:app/dynos                         attach command env force_no_tty size time_to_live type
PATCH /apps/:app/features/:feature             enabled
PATCH /apps/:app/formation                     updates.dyno_size.id updates.dyno_size.name updates.quantity updates.type
PATCH /apps/:app/formation/:type               dyno_size.id dyno_size.name quantity
POST  /apps/:app/log-drains                    url
POST  /apps/:app/log-sessions                  dyno_name lines source tail type
POST  /apps/:app/releases                      description oci_image release slug
POST  /apps/:app/slugs                         buildpack_provided_description checksum commit commit_description process_types stack
POST  /apps/:app/sni-endpoints                 certificate_chain private_key
PATCH /apps/:app/sni-endpoints/:endpoint       certificate_chain private_key
POST  /filters/apps                            in.id
POST  /oauth/authorizations                    client description expires_in scope
PATCH /oauth/authorizations/:authorization     client.id client.secret description
POST  /pipeline-couplings                      app pipeline stage
PATCH /pipeline-couplings/:coupling            stage
POST  /pipeline-promotions                     pipeline.id source.app.id source.release.id targets.app.id
POST  /pipeline-transfers                      new_owner.id new_owner.type pipeline.id
POST  /pipelines                               name owner.id owner.type
PATCH /pipelines/:pipeline                     name
POST  /pipelines/:pipeline/review-app-config   automatic_review_apps base_name deploy_target.id deploy_target.type destroy_stale_apps repo stale_days wait_for_ci
PATCH /pipelines/:pipeline/review-app-config   automatic_review_apps base_name deploy_target.id deploy_target.type destroy_stale_apps stale_days wait_for_ci
POST  /review-apps                             branch environment fork_repo_id pipeline pr_number source_blob.url source_blob.version
PATCH /teams/:team/members                     email federated role
PUT   /teams/:team/members                     email federated role
POST  /teams/apps                              internal_routing locked name personal region space stack team
PATCH /teams/apps/:app                         locked owner
POST  /teams/apps/:app/collaborators           permissions silent user
PATCH /teams/apps/:app/collaborators/:user     permissions
`;

/** Such as `POST /apps region`. */
export const HEROKU_FIELDS: readonly string[] = TABLE.trim()
  .split('\n')
  .flatMap((line) => {
    const [method, path, ...fields] = line.split(/ +/);
    return fields.map((field) => `${method} ${path} ${field}`);
  });
