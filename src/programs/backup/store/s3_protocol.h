// The parts of the S3 protocol that are text: Signature Version 4, the values in its XML documents,
// and files of credentials.
//
// Threads   Any; pure functions.
#pragma once

#include <map>

#include "base/http_client.h"

namespace banyan::backup {

struct S3Credentials {
  std::string key_id{}, secret{}, token{};
};

struct S3Request {
  std::string method{};
  std::string path{};  // not yet encoded
  std::map<std::string, std::string> query{};
  std::map<std::string, std::string> headers{};  // with names in lower case
  Bytes body{};
};

std::string percent_encoded(Bytes text, bool keeps_slashes = false);
// Returns the request for `origin`, which is "scheme://host[:port]", with its signature.
HttpRequest sign(S3Request request, Bytes origin, Bytes region, const S3Credentials& credentials,
                 UnixMs now);

// Returns what stands inside each element with this name. Such elements must have no attributes.
std::vector<Bytes> xml_elements(Bytes document, Bytes name);
// Returns the text of the first element with this name, or an empty string.
std::string xml_text(Bytes document, Bytes name);
// Returns an error that says what the status and the body of a response say.
std::unexpected<Error> refusal_in(const HttpResponse& response);

// Reads one profile of a file such as ~/.aws/credentials.
Result<S3Credentials> parse_credentials(Bytes text, Bytes profile);

}  // namespace banyan::backup
