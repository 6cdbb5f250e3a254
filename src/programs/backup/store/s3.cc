#include "programs/backup/store/s3.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>

#include "base/number.h"
#include "base/take_until.h"

namespace banyan::backup {
namespace {

using Query = std::map<std::string, std::string>;

class Bucket final : public Destination {
 public:
  // `root` is the path of the bucket at `origin`, and `prefix` is empty or ends with a slash.
  Bucket(Env& env, std::unique_ptr<BlockingHttp> http, S3Settings settings, std::string origin,
         std::string root, std::string prefix)
      : env_(env),
        http_(std::move(http)),
        settings_(std::move(settings)),
        login_(env, *http_, settings_),
        origin_(std::move(origin)),
        root_(std::move(root)),
        prefix_(std::move(prefix)) {}

  Result<std::vector<StoredObject>> list(Bytes folder) override;
  Result<std::string> read(const std::string& name, std::uint64_t offset,
                           std::size_t size) override;
  Result<> put(const std::string& name, Bytes content) override {
    TRY_DO(send(name, {.method = "PUT", .body = content}));
    return {};
  }
  Result<bool> put_if_absent(const std::string& name, Bytes content) override;
  Result<std::unique_ptr<Upload>> begin_upload(const std::string& name) override;
  Result<> remove(const std::string& name) override {
    TRY_DO(send(name, {.method = "DELETE"}, {404}));
    return {};
  }
  Result<> remove_unfinished() override;

  // Sends a request for an object, or for the bucket if `name` is empty. A response is an error
  // unless its status means success or is one of `expected`.
  Result<HttpResponse> send(const std::string& name, S3Request request,
                            std::initializer_list<int> expected = {}, std::size_t reads = 0);

 private:
  Env& env_;
  const std::unique_ptr<BlockingHttp> http_;
  const S3Settings settings_;
  S3Login login_;
  const std::string origin_, root_, prefix_;
};

// Two parts are sent while the next one fills.
class MultipartUpload final : public Upload {
 public:
  MultipartUpload(Bucket& bucket, std::string name, std::string id)
      : bucket_(bucket), name_(std::move(name)), id_(std::move(id)) {}
  ~MultipartUpload() override {
    sending_.clear();  // which waits for them
    if (!is_complete_)
      (void)bucket_.send(name_, {.method = "DELETE", .query = {{"uploadId", id_}}});
  }
  MultipartUpload(const MultipartUpload&) = delete;
  MultipartUpload& operator=(const MultipartUpload&) = delete;

  Result<> append(Bytes bytes) override {
    while (!bytes.empty()) {
      if (filling_.size() == part_bytes()) TRY_DO(send_part());
      if (filling_.capacity() < part_bytes()) filling_.reserve(part_bytes());
      const Bytes piece = bytes.substr(0, part_bytes() - filling_.size());
      filling_ += piece;
      bytes.remove_prefix(piece.size());
    }
    return {};
  }

  Result<> commit() override {
    TRY_DO(send_part());
    while (!sending_.empty()) TRY_DO(await_part());
    const std::string body = "<CompleteMultipartUpload>" + stored_ + "</CompleteMultipartUpload>";
    TRY_DO(bucket_.send(name_, {.method = "POST", .query = {{"uploadId", id_}}, .body = body}));
    is_complete_ = true;
    return {};
  }

 private:
  struct Part {
    unsigned number;
    std::string body;
    std::future<Result<HttpResponse>> response{};
  };

  // An object has at most 10,000 parts. These sizes reach 31 GB before they grow, and then 1.3 TB.
  std::size_t part_bytes() const {
    return (std::size_t{5} << 20) << ((std::max(parts_, 5500U) - 5500U) / 500);
  }

  Result<> send_part() {
    constexpr std::size_t kPartsUnderWayMax = 2;
    if (sending_.size() == kPartsUnderWayMax) TRY_DO(await_part());
    Part& part = sending_.emplace_back(++parts_, std::exchange(filling_, std::move(spare_)));
    filling_.clear();
    const Query query{{"partNumber", std::to_string(part.number)}, {"uploadId", id_}};
    part.response = std::async(std::launch::async, [this, query, body = Bytes(part.body)] {
      return bucket_.send(name_, {.method = "PUT", .query = query, .body = body});
    });
    return {};
  }

  Result<> await_part() {
    Part& part = sending_.front();
    TRY(const HttpResponse response, part.response.get());
    const auto tag = response.find_header("etag");
    if (!tag) return fail(Errc::io, "the response for a part of " + name_ + " has no ETag");
    stored_ +=
        fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", part.number, *tag);
    spare_ = std::move(part.body);
    sending_.pop_front();
    return {};
  }

  Bucket& bucket_;
  const std::string name_, id_;
  std::string filling_, spare_, stored_;
  unsigned parts_ = 0;
  bool is_complete_ = false;
  std::deque<Part> sending_;
};

Result<HttpResponse> Bucket::send(const std::string& name, S3Request request,
                                  std::initializer_list<int> expected, std::size_t reads) {
  constexpr std::size_t kSlowestBytesPerSecond = 100'000;
  request.path = name.empty() ? root_ + (root_.empty() ? "/" : "") : root_ + "/" + prefix_ + name;
  const std::string step = fmt::format("{} {}{}", request.method, origin_, request.path);
  const auto make_request = [&]() -> Result<HttpRequest> {
    TRY(const S3Credentials credentials, login_.credentials());
    HttpRequest out = sign(request, origin_, settings_.region, credentials, env_.unix_ms());
    // A server may need minutes to put the parts of a large object together.
    const bool completes = request.method == "POST" && !request.body.empty();
    out.timeout = (completes ? 600s : 10s) +
                  std::chrono::seconds((request.body.size() + reads) / kSlowestBytesPerSecond);
    out.tls.ca_file = settings_.ca_file;
    return out;
  };
  TRY_IN(HttpResponse response, http_->send(make_request), step);
  const bool is_expected = std::ranges::count(expected, response.status) > 0 &&
                           xml_text(response.body, "Code") != "NoSuchBucket";
  if (response.status / 100 == 2 || is_expected) return response;
  return std::unexpected(refusal_in(response).error().in(step));
}

Result<std::vector<StoredObject>> Bucket::list(Bytes folder) {
  std::vector<StoredObject> objects;
  Query query{{"list-type", "2"}, {"prefix", fmt::format("{}{}/", prefix_, folder)}};
  while (true) {
    TRY(const HttpResponse response, send("", {.method = "GET", .query = query}));
    if (!response.body.contains("<ListBucketResult"))
      return fail(Errc::io, origin_ + " does not answer like an S3 server");
    for (const Bytes each : xml_elements(response.body, "Contents")) {
      const std::string key = xml_text(each, "Key");
      const auto size = parse_unsigned(xml_text(each, "Size"));
      if (!size || !key.starts_with(prefix_))
        return fail(Errc::io, origin_ + " lists an object without a size, or outside the prefix");
      objects.push_back({key.substr(prefix_.size()), *size});
    }
    if (xml_text(response.body, "IsTruncated") != "true") break;
    const std::string token = xml_text(response.body, "NextContinuationToken");
    if (std::exchange(query["continuation-token"], token) == token)
      return fail(
          Errc::io,
          origin_ + " returned a truncated list of objects without a new continuation token");
  }
  std::ranges::sort(objects, {}, &StoredObject::name);
  return objects;
}

Result<std::string> Bucket::read(const std::string& name, std::uint64_t offset, std::size_t size) {
  const std::string range = fmt::format("bytes={}-{}", offset, offset + size - 1);
  TRY(HttpResponse response,
      send(name, {.method = "GET", .headers = {{"range", range}}}, {404, 416}, size));
  if (response.status == 404) return missing(name);
  if (response.status == 416) return "";
  if (response.status == 206) return std::move(response.body);
  return response.body.substr(std::min<std::uint64_t>(offset, response.body.size()), size);
}

// The object may be there because an earlier attempt of this very call has stored it.
Result<bool> Bucket::put_if_absent(const std::string& name, Bytes content) {
  TRY(const HttpResponse response,
      send(name, {.method = "PUT", .headers = {{"if-none-match", "*"}}, .body = content}, {412}));
  if (response.status != 412) return true;
  TRY(const std::string found, read_small(*this, name));
  return found == content;
}

Result<std::unique_ptr<Upload>> Bucket::begin_upload(const std::string& name) {
  TRY(const HttpResponse response, send(name, {.method = "POST", .query = {{"uploads", ""}}}));
  std::string id = xml_text(response.body, "UploadId");
  if (id.empty())
    return fail(Errc::io,
                "the S3 server started the upload of " + name + " without returning an ID");
  return std::make_unique<MultipartUpload>(*this, name, std::move(id));
}

// One page has 1,000 uploads. If there are more, later writers remove them.
Result<> Bucket::remove_unfinished() {
  const std::string prefix = prefix_ + "bases/";
  TRY(const HttpResponse response,
      send("", {.method = "GET", .query = {{"uploads", ""}, {"prefix", prefix}}}));
  for (const Bytes each : xml_elements(response.body, "Upload")) {
    const std::string key = xml_text(each, "Key");
    if (!key.starts_with(prefix)) continue;
    TRY_DO(send(key.substr(prefix_.size()),
                {.method = "DELETE", .query = {{"uploadId", xml_text(each, "UploadId")}}}, {404}));
  }
  return {};
}

// The signature covers the header Host, in which libcurl leaves out a default port.
Result<std::string> origin_of(Bytes endpoint) {
  const bool is_encrypted = endpoint.starts_with("https://");
  if (endpoint.ends_with('/')) endpoint.remove_suffix(1);
  if (!(is_encrypted || endpoint.starts_with("http://")) ||
      std::ranges::count(endpoint, '/') != 2 || endpoint.contains('@'))
    return fail("an S3 endpoint has the form https://host[:port] or http://host[:port]");
  if (const Bytes port = is_encrypted ? ":443" : ":80"; endpoint.ends_with(port))
    endpoint.remove_suffix(port.size());
  return std::string(endpoint);
}

}  // namespace

Result<std::unique_ptr<Destination>> open_s3(Env& env, Loop& loop, const Console& console,
                                             Bytes url, S3Settings settings) {
  url.remove_prefix(kS3Scheme.size());
  const std::string bucket(take_until(url, '/'));
  if (bucket.empty() || percent_encoded(bucket) != bucket)
    return fail("expected s3://BUCKET or s3://BUCKET/PREFIX, with a valid bucket name");
  std::string prefix;
  while (!url.empty())
    if (const Bytes part = take_until(url, '/'); !part.empty()) prefix += fmt::format("{}/", part);
  const auto complete = [](std::string& setting, std::initializer_list<const char*> names) {
    if (setting.empty()) setting = from_environment(names);
  };
  complete(settings.endpoint, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  complete(settings.region, {"AWS_REGION", "AWS_DEFAULT_REGION"});
  complete(settings.ca_file, {"AWS_CA_BUNDLE"});
  if (settings.region.empty()) settings.region = "us-east-1";
  // Amazon's certificates do not cover a host name with a bucket that has dots.
  const bool is_in_host = settings.endpoint.empty() && !bucket.contains('.');
  const std::string amazon =
      fmt::format("https://{}s3.{}.amazonaws.com", is_in_host ? bucket + "." : "", settings.region);
  TRY(std::string origin, origin_of(settings.endpoint.empty() ? amazon : settings.endpoint));
  TRY(std::unique_ptr<BlockingHttp> http, BlockingHttp::make(env, loop, console));
  return std::make_unique<Bucket>(env, std::move(http), std::move(settings), std::move(origin),
                                  is_in_host ? "" : "/" + bucket, std::move(prefix));
}

}  // namespace banyan::backup
