// S3Login: the credentials for S3. They come from the first of these that is set: the file of the
// settings, the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a web identity token, and
// the user's file of credentials.
//
// Invariants   No metadata service is asked.
// Threads      Any.
// Failure      Files and tokens are read again every few minutes. If that fails, the earlier
//              credentials stay in use for as long as they are valid.
#pragma once

#include "programs/backup/store/blocking_http.h"
#include "programs/backup/store/s3_protocol.h"

namespace banyan::backup {

struct S3Settings {
  std::string endpoint{}, region{}, credentials_file{}, ca_file{};
};

// Returns the first of these environment variables that is set, or an empty string.
std::string from_environment(std::initializer_list<const char*> names);

class S3Login {
 public:
  S3Login(Env& env, BlockingHttp& http, const S3Settings& settings)
      : env_(env), http_(http), settings_(settings) {}

  Result<S3Credentials> credentials();

 private:
  Result<S3Credentials> fetch();
  Result<S3Credentials> read_file(const std::string& path);
  Result<S3Credentials> assume_role(const std::string& token_file);

  Env& env_;
  BlockingHttp& http_;
  const S3Settings& settings_;
  std::mutex mutex_;
  S3Credentials credentials_;
  UnixMs renews_at_ = 0, expires_at_ = 0;
};

}  // namespace banyan::backup
