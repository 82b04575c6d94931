FROM scratch
COPY busybox /
EXPOSE 8080
CMD ["/busybox", "httpd", "-f", "-p", "8080"]
