// The discovery document, from which applications learn the provider's endpoints and features.
#include "http/call_answer.h"
#include "http/oauth/endpoint.h"
#include "http/oauth/oauth_routes.h"
#include "http/oauth/provider.h"
#include "oauth/scope.h"

#include <stdio.h>

#define CLIENT_METHODS "client_secret_basic client_secret_post none"

static const struct {
    const char *name, *value;
} endpoints[] =
    {
        {"issuer", ""},
        {"authorization_endpoint", "/oauth/authorize"},
        {"token_endpoint", "/oauth/token"},
        {"userinfo_endpoint", "/oauth/userinfo"},
        {"jwks_uri", "/oauth/jwks"},
        {"introspection_endpoint", "/oauth/introspect"},
        {"revocation_endpoint", "/oauth/revoke"},
        {"end_session_endpoint", "/oauth/logout"},
},
  lists[] = {
      {"response_types_supported", "code"},
      {"response_modes_supported", "query fragment form_post"},
      {"grant_types_supported", "authorization_code refresh_token client_credentials"},
      {"subject_types_supported", "public"},
      {"id_token_signing_alg_values_supported", "RS256"},
      {"code_challenge_methods_supported", "S256"},
      {"prompt_values_supported", "none login consent select_account"},
      {"token_endpoint_auth_methods_supported", CLIENT_METHODS},
      {"introspection_endpoint_auth_methods_supported", CLIENT_METHODS},
      {"revocation_endpoint_auth_methods_supported", CLIENT_METHODS},
      {"claims_supported", OAUTH_CLAIMS},
};

static enum step_result step_send_metadata(struct call *call) {
    char url[sizeof call->worker->settings.address + 32], scopes[OAUTH_SCOPE_TEXT_SIZE];
    struct json_writer json = oauth_begin_json(call);
    for (size_t i = 0; i < sizeof endpoints / sizeof *endpoints; i++) {
        (void)snprintf(url, sizeof url, "%s%s", provider_issuer(call->worker), endpoints[i].value);
        json_put_text(&json, endpoints[i].name, url);
    }
    oauth_scope_format(SCOPES_ALL, scopes);
    json_put_words(&json, "scopes_supported", scopes);
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        json_put_words(&json, lists[i].name, lists[i].value);
    json_put_bool(&json, "claims_parameter_supported", false);
    json_put_bool(&json, "request_parameter_supported", false);
    json_put_bool(&json, "request_uri_parameter_supported", false); // The default would be true.
    json_put_bool(&json, "authorization_response_iss_parameter_supported", true);
    json_put_bool(&json, "backchannel_logout_supported", true);
    json_put_bool(&json, "backchannel_logout_session_supported", true);
    return oauth_send_json(call, 200, &json);
}

const struct step metadata_steps[] = {STEP(step_oauth_begin), STEP(step_send_metadata)};
