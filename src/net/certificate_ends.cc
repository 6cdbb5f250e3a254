#include "net/certificate_ends.h"

#include <ctime>

#include <openssl/err.h>
#include <openssl/pem.h>

namespace banyan::net {
namespace {

void note_first_end(const std::string& pem, const char* role, CertificateTimes& ends) {
  BIO* const input = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  while (X509* const certificate = PEM_read_bio_X509(input, nullptr, nullptr, nullptr)) {
    if (std::tm end{}; ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1) {
      std::int64_t& first = ends.try_emplace(role, INT64_MAX).first->second;
      first = std::min<std::int64_t>(first, timegm(&end));
    }
    X509_free(certificate);
  }
  BIO_free(input);
  ERR_clear_error();  // the end of the file is one
}

}  // namespace

CertificateTimes read_certificate_ends(Files& files, const std::string& server,
                                       const std::string& client, const std::string& authority) {
  CertificateTimes ends;
  for (const auto& [role, path] :
       {std::pair("server", &server), {"client", &client}, {"ca", &authority}})
    if (!path->empty()) note_first_end(read_whole_file(files, *path).value_or(""), role, ends);
  return ends;
}

}  // namespace banyan::net
