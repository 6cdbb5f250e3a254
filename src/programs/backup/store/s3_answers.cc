#include "programs/backup/store/s3_answers.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <pugixml.hpp>

#include "base/number.h"
#include "base/take_until.h"

namespace banyan::backup {
namespace {

// These errors can pass, although their status blames the client.
constexpr auto kPassingCodes = std::to_array<Bytes>(
    {"BadDigest", "ClientDisconnect", "IDPCommunicationError", "IncompleteBody",
     "PriorRequestNotComplete", "RequestLimitExceeded", "RequestTimeout", "SlowDown", "Throttling",
     "ThrottlingException", "XAmzContentSHA256Mismatch"});
// Renewed credentials or a corrected time can mend these.
constexpr auto kSignatureCodes = std::to_array<Bytes>(
    {"ExpiredRequest", "ExpiredToken", "ExpiredTokenException", "InvalidAccessKeyId",
     "InvalidToken", "InvalidTokenId", "RequestExpired", "RequestTimeTooSkewed",
     "SignatureDoesNotMatch", "TokenRefreshRequired", "Unauthorized"});

// pugixml keeps the elements before an error, so the tree of a document that was cut is discarded.
class XmlAnswer {
 public:
  explicit XmlAnswer(const HttpResponse& response) {
    const Bytes text = trim(response.body);
    if (text.starts_with('<') &&
        !document_.load_buffer(text.data(), text.size(), pugi::parse_default, pugi::encoding_utf8))
      document_.reset();
  }

  Result<pugi::xml_node> root(const char* name) const {
    if (const pugi::xml_node found = document_.child(name); !found.empty()) return found;
    return fail(Errc::io, fmt::format("the answer is not a complete <{}> of S3", name));
  }
  // Returns the text of the first element with this name, at any depth.
  std::string text_of(Bytes name) const {
    return document_.find_node([&](pugi::xml_node node) { return node.name() == name; })
        .child_value();
  }

 private:
  pugi::xml_document document_;
};

S3Refusal::Remedy remedy_for(int status, Bytes code) {
  constexpr int kNotImplemented = 501, kStorageFull = 507;
  if (std::ranges::count(kSignatureCodes, code) > 0) return S3Refusal::Remedy::sign_anew;
  // STS also calls a token invalid when it cannot fetch the keys of its issuer.
  if (code == "InvalidIdentityToken") return S3Refusal::Remedy::wait_briefly;
  const bool may_pass = std::ranges::count(kPassingCodes, code) > 0 || status / 100 == 2 ||
                        status == 408 || status == 409 || status == 429 ||
                        (status >= 500 && status != kNotImplemented && status != kStorageFull);
  return may_pass ? S3Refusal::Remedy::wait : S3Refusal::Remedy::none;
}

}  // namespace

// None of our objects is XML, but a range in the middle of one can be anything.
std::optional<S3Refusal> refusal_in(const HttpResponse& response) {
  constexpr std::size_t kPartBytesMax = 300;
  const bool claims_success = response.status / 100 == 2;
  if (claims_success && response.find_header("content-range")) return std::nullopt;
  const XmlAnswer answer(response);
  if (claims_success && !answer.root("Error") && !answer.root("ErrorResponse")) return std::nullopt;
  S3Refusal refusal{answer.text_of("Code"), fmt::format("status {}", response.status)};
  refusal.remedy = remedy_for(response.status, refusal.code);
  for (const std::string& part : {refusal.code, answer.text_of("Message")})
    if (!part.empty()) refusal.text += ", " + part.substr(0, kPartBytesMax);
  if (const auto region = response.find_header("x-amz-bucket-region");
      region && (response.status / 100 == 3 || response.status == 400))
    refusal.text += fmt::format(" (the bucket is in the region {})", *region);
  else if (const std::string endpoint = answer.text_of("Endpoint"); !endpoint.empty())
    refusal.text += fmt::format(" (the bucket is at {})", endpoint.substr(0, kPartBytesMax));
  if (refusal.code == "InvalidObjectState")
    refusal.text += " (the object must first be retrieved from its archive)";
  return refusal;
}

std::optional<UnixMs> date_of(const HttpResponse& response) {
  const std::string text(response.find_header("date").value_or(""));
  std::tm at{};
  if (::strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &at) == nullptr) return std::nullopt;
  return UnixMs{::timegm(&at)} * 1000;
}

Result<S3Page> read_page(const HttpResponse& response) {
  const XmlAnswer answer(response);
  TRY(const pugi::xml_node root, answer.root("ListBucketResult"));
  S3Page page;
  for (const pugi::xml_node each : root.children("Contents")) {
    const auto size = parse_unsigned(each.child_value("Size"));
    if (!size) return fail(Errc::io, "the answer lists an object without a size");
    page.objects.push_back({each.child_value("Key"), *size});
  }
  if (!root.child("IsTruncated").text().as_bool()) return page;
  page.next_token = root.child_value("NextContinuationToken");
  if (!page.next_token.empty()) return page;
  return fail(Errc::io, "the list of objects is truncated, and has no continuation token");
}

Result<std::vector<S3UploadName>> read_uploads(const HttpResponse& response) {
  const XmlAnswer answer(response);
  TRY(const pugi::xml_node root, answer.root("ListMultipartUploadsResult"));
  std::vector<S3UploadName> uploads;
  for (const pugi::xml_node each : root.children("Upload"))
    if (const std::string id = each.child_value("UploadId"); !id.empty())
      uploads.push_back({each.child_value("Key"), id});
  return uploads;
}

// Servers disagree on the name of this answer's root.
Result<std::string> read_upload_id(const HttpResponse& response) {
  std::string id = XmlAnswer(response).text_of("UploadId");
  if (id.empty()) return fail(Errc::io, "the answer is incomplete, or has no <UploadId>");
  return id;
}

Result<std::string> read_tag(const HttpResponse& response) {
  const Bytes tag = response.find_header("etag").value_or("");
  if (tag.empty()) return fail(Errc::io, "the answer has no ETag");
  return std::string(tag);
}

Result<std::string> read_completion(const HttpResponse& response) {
  const XmlAnswer answer(response);
  TRY(const pugi::xml_node root, answer.root("CompleteMultipartUploadResult"));
  return root.child_value("ETag");
}

// Content-Range says what the body is, since some servers send a range with the status 200.
Result<std::string> read_range(HttpResponse& response, std::uint64_t offset, std::size_t size) {
  std::string& body = response.body;
  const std::optional<Bytes> header = response.find_header("content-range");
  if (!header) {
    const bool has_length =
        response.find_header("content-length") || response.find_header("transfer-encoding");
    const bool is_object = !body.empty() || response.find_header("etag");
    if (response.status != 200 || !has_length || !is_object)
      return fail(Errc::io, "the answer does not say which bytes of the object it has");
    return body.substr(std::min<std::uint64_t>(offset, body.size()), size);
  }
  Bytes range = *header;  // bytes FIRST-LAST/TOTAL
  take_until(range, ' ');
  const auto first = parse_unsigned(take_until(range, '-'));
  const auto last = parse_unsigned(take_until(range, '/'));
  const std::uint64_t total = parse_unsigned(range).value_or(last.value_or(0) + 1);
  if (first != offset || total < offset ||
      body.size() != std::min<std::uint64_t>(size, total - offset))
    return fail(Errc::io, "the answer does not have the requested bytes of the object");
  return std::move(body);
}

Result<S3Credentials> read_role_credentials(const HttpResponse& response) {
  const XmlAnswer answer(response);
  S3Credentials found{answer.text_of("AccessKeyId"), answer.text_of("SecretAccessKey"),
                      answer.text_of("SessionToken")};
  if (!found.key_id.empty() && !found.secret.empty()) return found;
  return fail(Errc::io, "the answer is incomplete, or has no credentials");
}

}  // namespace banyan::backup
