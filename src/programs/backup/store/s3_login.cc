#include "programs/backup/store/s3_login.h"

#include <fmt/core.h>

#include <cstdlib>

namespace banyan::backup {

std::string from_environment(std::initializer_list<const char*> names) {
  for (const char* const name : names)  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets them
    if (const char* const value = std::getenv(name); value != nullptr && *value != '\0')
      return value;
  return "";
}

Result<S3Credentials> S3Login::credentials() {
  // The credentials of a role are valid for an hour.
  constexpr UnixMs kRenewalMs = 300'000, kValidityMs = 3'300'000;
  const std::scoped_lock lock(mutex_);
  const UnixMs now = env_.unix_ms();
  if (now < renews_at_) return credentials_;
  Result<S3Credentials> fetched = fetch();
  if (!fetched && now >= expires_at_) return fetched;
  renews_at_ = now + kRenewalMs;
  if (!fetched) return credentials_;
  expires_at_ = now + kValidityMs;
  return credentials_ = *std::move(fetched);
}

Result<S3Credentials> S3Login::fetch() {
  if (!settings_.credentials_file.empty()) return read_file(settings_.credentials_file);
  S3Credentials given{from_environment({"AWS_ACCESS_KEY_ID"}),
                      from_environment({"AWS_SECRET_ACCESS_KEY"}),
                      from_environment({"AWS_SESSION_TOKEN"})};
  if (given.key_id.empty() != given.secret.empty())
    return fail("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together");
  if (!given.key_id.empty()) return given;
  if (const std::string token = from_environment({"AWS_WEB_IDENTITY_TOKEN_FILE"}); !token.empty())
    return assume_role(token);
  if (const std::string file = from_environment({"AWS_SHARED_CREDENTIALS_FILE"}); !file.empty())
    return read_file(file);
  const std::string own = from_environment({"HOME"}) + "/.aws/credentials";
  if (env_.files().exists(own)) return read_file(own);
  return fail(
      "there are no credentials for S3: use --s3-credentials, or set AWS_ACCESS_KEY_ID and "
      "AWS_SECRET_ACCESS_KEY, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN");
}

Result<S3Credentials> S3Login::read_file(const std::string& path) {
  const std::string profile = from_environment({"AWS_PROFILE"});
  TRY(const std::string text, read_whole_file(env_.files(), path));
  TRY_IN(S3Credentials found, parse_credentials(text, profile.empty() ? "default" : profile), path);
  return found;
}

Result<S3Credentials> S3Login::assume_role(const std::string& token_file) {
  constexpr Bytes kStep = "exchange the web identity token";
  const std::string role = from_environment({"AWS_ROLE_ARN"});
  const std::string session = from_environment({"AWS_ROLE_SESSION_NAME"});
  if (role.empty()) return fail("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
  TRY(const std::string token, read_whole_file(env_.files(), token_file));
  // The token of another provider must not be sent to Amazon, so its S3 endpoint is the default.
  std::string endpoint = from_environment({"AWS_ENDPOINT_URL_STS"});
  if (endpoint.empty()) endpoint = settings_.endpoint;
  if (endpoint.empty()) endpoint = fmt::format("https://sts.{}.amazonaws.com", settings_.region);
  HttpRequest request{
      .method = "POST",
      .url = endpoint.ends_with('/') ? endpoint : endpoint + "/",
      .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
      .body = fmt::format("Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&"
                          "RoleSessionName={}&WebIdentityToken={}",
                          percent_encoded(role),
                          percent_encoded(session.empty() ? "banyan-backup" : session),
                          percent_encoded(trim(token))),
      .tls = {.ca_file = settings_.ca_file}};
  TRY_IN(const HttpResponse response, http_.send([&] { return request; }), kStep);
  S3Credentials got{xml_text(response.body, "AccessKeyId"),
                    xml_text(response.body, "SecretAccessKey"),
                    xml_text(response.body, "SessionToken")};
  if (response.status != 200 || got.key_id.empty() || got.secret.empty())
    return std::unexpected(refusal_in(response).error().in(kStep));
  return got;
}

}  // namespace banyan::backup
