// What the answers of S3 and of its token service mean.
//
// Invariants   No status alone counts as success. S3 sends the status 200 before it begins a long
//              operation, and may then report an error in the body, or lose the connection.
// Threads      Any; pure functions.
// Failure      A reader fails unless the answer is whole and has the element of success.
#pragma once

#include "programs/backup/store/destination.h"
#include "programs/backup/store/s3_protocol.h"

namespace banyan::backup {

struct S3Refusal {
  enum class Remedy : std::uint8_t { none, wait, wait_briefly, sign_anew };

  std::string code{};  // such as "NoSuchKey"; empty if the answer has none
  std::string text{};
  Remedy remedy = Remedy::none;
};
// Returns nothing if neither the status nor the body reports an error.
std::optional<S3Refusal> refusal_in(const HttpResponse& response);
// Returns the time in the header Date.
std::optional<UnixMs> date_of(const HttpResponse& response);

struct S3Page {
  std::vector<StoredObject> objects{};  // named by their whole keys
  std::string next_token{};             // empty on the last page
};
struct S3UploadName {
  std::string key{}, id{};
};

Result<S3Page> read_page(const HttpResponse& response);
Result<std::vector<S3UploadName>> read_uploads(const HttpResponse& response);
Result<std::string> read_upload_id(const HttpResponse& response);
// These two return the ETag: of an object or a part that was put, and of a completed upload.
Result<std::string> read_tag(const HttpResponse& response);
Result<std::string> read_completion(const HttpResponse& response);
// Takes the requested bytes out of the response. They are fewer only at the end of the object.
Result<std::string> read_range(HttpResponse& response, std::uint64_t offset, std::size_t size);
Result<S3Credentials> read_role_credentials(const HttpResponse& response);

}  // namespace banyan::backup
