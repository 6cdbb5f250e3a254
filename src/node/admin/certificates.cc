#include "node/admin/certificates.h"

#include "base/crc.h"

namespace banyan::node {

namespace {

std::string text_of_file(Files& files, const std::string& path) {
  return path.empty() ? "" : read_whole_file(files, path).value_or("");
}

}  // namespace

std::uint64_t Certificates::digest_of(Files& files, const config::Tls& s) {
  std::uint64_t digest = 0;
  for (const std::string* path : {&s.certificate_file, &s.key_file, &s.client_certificate_file,
                                  &s.client_key_file, &s.ca_certificate_file})
    digest = crc64(digest, text_of_file(files, *path));
  return digest;
}

}  // namespace banyan::node
